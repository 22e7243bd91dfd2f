package carrierhttp

import (
	"bytes"
	"encoding/base64"
)

// DecodeBase64 decodes a document, and reports whether the text is valid base64. It ignores white space, because
// some carriers send a document only once. The standard decoder ignores only line breaks.
func DecodeBase64(text []byte) (content []byte, ok bool) {
	content, err := base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(text), nil))
	return content, err == nil
}
