package recording

import (
	"bytes"
	"encoding/base64"
	"image"
	"image/gif"
	"image/png"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"regexp"
	"strings"
	"sync"
)

const boundary = "part"

// response keeps the headers that adapters read, and the redacted body.
func (red *redactor) response(e *Exchange, header http.Header, body []byte) {
	mediaType, params, _ := mime.ParseMediaType(header.Get("Content-Type"))
	e.Header = map[string]string{"Content-Type": keyword(mediaType)}
	for _, name := range []string{"Date", "Retry-After"} {
		value := header.Get(name)
		if _, err := http.ParseTime(value); err == nil || numberText.MatchString(value) {
			e.Header[name] = value
		}
	}
	if strings.HasPrefix(mediaType, "multipart/") {
		e.Header["Content-Type"] += "; boundary=" + boundary
		e.Body = red.parts(multipart.NewReader(bytes.NewReader(body), params["boundary"]))
	} else if e.Response = red.json(body); e.Response == nil {
		e.Body = blankFile(body)
	}
}

// parts redacts a multipart body as far as it can be read.
func (red *redactor) parts(in *multipart.Reader) []byte {
	var body bytes.Buffer
	out := multipart.NewWriter(&body)
	_ = out.SetBoundary(boundary) // The boundary is valid, and writing to a buffer cannot fail.
	for part, err := in.NextPart(); err == nil; part, err = in.NextPart() {
		content, err := io.ReadAll(part)
		if err != nil {
			break
		}
		clean := []byte(red.json(content))
		if clean == nil {
			clean = blankFile(content)
		}
		_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		w, _ := out.CreatePart(textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + keyword(disposition["name"]) + `"`}})
		_, _ = w.Write(clean)
	}
	_ = out.Close()
	return body.Bytes()
}

type fileType struct {
	start *regexp.Regexp
	blank []byte
}

// fileTypes holds an empty document of each type that carriers send.
var fileTypes = sync.OnceValue(func() []fileType {
	var blankPNG, blankGIF bytes.Buffer
	page := image.NewGray(image.Rect(0, 0, 4, 6))
	_, _ = png.Encode(&blankPNG, page), gif.Encode(&blankGIF, page, &gif.Options{NumColors: 2}) // Writing to a buffer cannot fail.
	return []fileType{
		{regexp.MustCompile(`^%PDF-`), []byte("%PDF-1.4\n%%EOF\n")},
		{regexp.MustCompile(`^.PNG\r\n`), blankPNG.Bytes()},
		{regexp.MustCompile(`^GIF8`), blankGIF.Bytes()},
		{regexp.MustCompile(`(?i)^\s*<(!doctype|html)`), []byte("<html></html>")},
		{regexp.MustCompile(`\^XA`), []byte("^XA^XZ")},
	}
})

func blankDocument(content []byte) ([]byte, bool) {
	if _, err := gif.DecodeConfig(bytes.NewReader(content)); err != nil && bytes.HasPrefix(content, []byte("GIF8")) {
		return []byte("GIF8"), true // Adapters decode this type, so a broken file must stay broken.
	}
	for _, t := range fileTypes() {
		if t.start.Match(content) {
			return t.blank, true
		}
	}
	return nil, false
}

var dataURL = regexp.MustCompile(`^data:[\w/+.-]+;base64,`)

// blankEncoded replaces a document in base64 by an empty one of the same type. It ignores white space, as the adapters do.
func blankEncoded(text string) (string, bool) {
	prefix := dataURL.FindString(text)
	content, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text[len(prefix):]), ""))
	blank, ok := blankDocument(content)
	return prefix + base64.StdEncoding.EncodeToString(blank), ok && err == nil
}

// blankFile replaces a body that is not JSON.
func blankFile(body []byte) []byte {
	if blank, ok := blankDocument(body); ok {
		return blank
	}
	if blank, ok := blankEncoded(string(body)); ok {
		return []byte(blank)
	}
	if len(body) == 0 {
		return nil
	}
	return []byte(redacted)
}
