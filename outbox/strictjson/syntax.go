package strictjson

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"waybill/outbox/problem"
)

// maxDepth is far above the nesting of any valid request.
const maxDepth = 32

// checkSyntax requires exactly one valid JSON value of limited depth.
func checkSyntax(body []byte) error {
	if len(bytes.TrimLeft(body, " \t\r\n")) == 0 {
		return malformed("The body is empty; send one JSON object.")
	}
	if !utf8.Valid(body) {
		return malformed("The body is not valid UTF-8.")
	}
	if isPlain(body) {
		return nil
	}
	dec := jsontext.NewDecoder(bytes.NewReader(body))
	for done := false; ; {
		_, err := dec.ReadToken()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return describeSyntax(body, err)
		case done:
			return malformed("Unexpected data after the end of the JSON object.")
		case dec.StackDepth() > maxDepth:
			return malformed(fmt.Sprintf("The body is nested more than %d levels deep.", maxDepth))
		}
		done = dec.StackDepth() == 0
	}
}

// isPlain is the fast path of checkSyntax: valid JSON with too few brackets to exceed maxDepth.
func isPlain(body []byte) bool {
	return bytes.Count(body, []byte("{"))+bytes.Count(body, []byte("[")) <= maxDepth &&
		jsontext.Value(body).IsValid()
}

// describeSyntax words a syntax error itself, because the library's messages may change.
func describeSyntax(body []byte, err error) error {
	var at *jsontext.SyntacticError
	switch {
	case !errors.As(err, &at):
		return malformed("The body is not valid JSON.")
	case errors.Is(err, jsontext.ErrDuplicateName):
		return malformed(fmt.Sprintf("An object has a duplicate field, at %s.", position(body, at.ByteOffset)))
	case errors.Is(err, io.ErrUnexpectedEOF):
		return malformed("The JSON is incomplete.")
	default:
		return malformed(fmt.Sprintf("The body is not valid JSON at %s.", position(body, at.ByteOffset)))
	}
}

// position describes an offset in a body. It quotes nothing, because the text there may be personal data.
func position(body []byte, offset int64) string {
	before := body[:min(offset, int64(len(body)))]
	line := before[bytes.LastIndexByte(before, '\n')+1:]
	return fmt.Sprintf("byte %d (line %d, column %d)", offset, bytes.Count(before, []byte("\n"))+1, utf8.RuneCount(line)+1)
}

func malformed(detail string) error {
	return problem.Refuse(problem.MalformedJSON, detail)
}
