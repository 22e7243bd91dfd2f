// Package gcsrig is an in-memory stand-in for the XML API of Google Cloud Storage. Unlike Amazon S3, it responds to
// the deletion of a missing object with 404, and it refuses the requests that not all S3-compatible services have.
package gcsrig

import (
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// Bucket is the name of the only bucket.
const Bucket = "waybill"

// Server is a running stand-in. It does not verify signatures.
type Server struct {
	URL string

	mu      sync.Mutex
	objects map[string][]byte
	writes  int
	refuse  func(*http.Request) (status int, code string)
}

// Start starts a server on loopback.
func Start(tb testing.TB) *Server {
	tb.Helper()
	s := &Server{objects: map[string][]byte{}}
	server := httptest.NewServer(http.HandlerFunc(s.serve))
	tb.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Location returns the URL of a prefix, as Waybill's settings take it.
func (s *Server) Location(prefix string) string {
	return s.URL + "/" + Bucket + "/" + prefix + "?region=auto"
}

// Refuse sets a function that sees every request, and fails it by returning a status other than 0.
func (s *Server) Refuse(refuse func(*http.Request) (status int, code string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refuse = refuse
}

// Put stores an object without a request.
func (s *Server) Put(key, content string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[key] = []byte(content)
}

// Keys returns the keys of all objects, in order.
func (s *Server) Keys() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.objects))
}

// Writes returns the number of PUT and DELETE requests so far.
func (s *Server) Writes() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Method == http.MethodPut || r.Method == http.MethodDelete {
		s.writes++
	}
	if s.refuse != nil {
		if status, code := s.refuse(r); status != 0 {
			fail(w, status, code)
			return
		}
	}
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	content, exists := s.objects[key]
	switch {
	case bucket != Bucket:
		fail(w, http.StatusNotFound, "NoSuchBucket")
	case unsupported(r):
		fail(w, http.StatusBadRequest, "NotImplemented")
	case key == "":
		s.list(w, r)
	case r.Method == http.MethodPut:
		s.objects[key] = body
	case !exists:
		fail(w, http.StatusNotFound, "NoSuchKey")
	case r.Method == http.MethodDelete:
		delete(s.objects, key)
		w.WriteHeader(http.StatusNoContent)
	default:
		w.Header().Set("Last-Modified", "Sun, 01 Mar 2026 02:00:00 GMT")
		_, _ = w.Write(content)
	}
}

// unsupported detects multipart uploads, multi-object deletes, chunked signatures and Amazon's checksums.
func unsupported(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Amz-Checksum-") && r.Method == http.MethodPut || name == "X-Amz-Trailer" {
			return true
		}
	}
	return r.Method == http.MethodPost || strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-")
}

// list is ListObjectsV2.
func (s *Server) list(w http.ResponseWriter, r *http.Request) {
	type object struct{ Key string }
	var page struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		Contents              []object
		IsTruncated           bool
		NextContinuationToken string
	}
	query := r.URL.Query()
	limit, err := strconv.Atoi(query.Get("max-keys"))
	if err != nil {
		limit = 1000
	}
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		if !strings.HasPrefix(key, query.Get("prefix")) || key <= max(query.Get("start-after"), query.Get("continuation-token")) {
			continue
		}
		if page.IsTruncated = len(page.Contents) == limit; page.IsTruncated {
			break
		}
		page.Contents, page.NextContinuationToken = append(page.Contents, object{key}), key
	}
	_ = xml.NewEncoder(w).Encode(page) //nolint:musttag // The fields have the names of the elements.
}

func fail(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = io.WriteString(w, "<Error><Code>"+code+"</Code><Message>"+code+"</Message></Error>")
}
