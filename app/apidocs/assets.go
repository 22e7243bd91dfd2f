package apidocs

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

//go:embed static
var static embed.FS

// scalar renders the reference in the browser. scalarNotice gives its version, checksum and licence.
var (
	//go:embed scalar/standalone.js.gz
	scalar []byte
	//go:embed scalar/NOTICE
	scalarNotice []byte
)

var contentTypes = map[string]string{
	".css":  "text/css; charset=utf-8",
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".json": "application/json",
	".svg":  "image/svg+xml",
	".txt":  "text/plain; charset=utf-8",
}

// assets returns the handlers of the files that the pages load, by file name.
func assets() map[string]http.Handler {
	handlers := map[string]http.Handler{
		"scalar.js":         gzipped("scalar.js", scalar),
		"scalar-notice.txt": newFile("scalar-notice.txt", scalarNotice),
	}
	for _, entry := range must(fs.ReadDir(static, "static")) {
		handlers[entry.Name()] = newFile(entry.Name(), must(static.ReadFile("static/"+entry.Name())))
	}
	return handlers
}

// file is a response that does not change while the process runs.
type file struct {
	contentType string
	etag        string
	body        []byte
}

func newFile(name string, body []byte) file {
	sum := sha256.Sum256(body)
	return file{contentType: contentTypes[path.Ext(name)], etag: fmt.Sprintf(`"%x"`, sum[:16]), body: body}
}

// ServeHTTP makes browsers revalidate the file on every use, so that they see an upgrade at once.
func (f file) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", f.contentType)
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", f.etag)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(f.body))
}

// notFound returns a handler that sends the file with the status 404.
func (f file) notFound() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", f.contentType)
		w.Header().Set("Cache-Control", "no-store")
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write(f.body) // A write fails only if the client has gone.
	})
}

// gzipped serves a file that is embedded in compressed form. It decompresses the file only for a client that
// does not accept gzip.
func gzipped(name string, body []byte) http.Handler {
	compressed := newFile(name, body)
	plain := sync.OnceValue(func() file {
		return newFile(name, must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(body))))))
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Vary", "Accept-Encoding")
		if !acceptsGzip(r) {
			plain().ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Encoding", "gzip")
		compressed.ServeHTTP(w, r)
	})
}

// acceptsGzip ignores an entry with a weight, such as gzip;q=0, because the plain file is always acceptable.
func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		if strings.TrimSpace(coding) == "gzip" {
			return true
		}
	}
	return false
}

// must is for reading embedded files, which fails only if the build is broken.
func must[T any](value T, err error) T {
	if err != nil {
		panic(fmt.Sprintf("apidocs: %v", err))
	}
	return value
}
