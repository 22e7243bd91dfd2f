package objectstore

import (
	"strconv"
	"strings"
	"time"
	"uuid"
)

// keyTime starts every object key, so that keys sort by upload time.
const keyTime = "2006/01/02/15/0405"

// storeSuffix precedes the store's id at the end of a key. The SQL function document_store_id reads it too.
const storeSuffix = ".s"

// KeyAt returns the string that sorts before all keys made at t or later.
func KeyAt(t time.Time) string { return t.UTC().Format(keyTime) }

// NewKey returns a key that has never been used, and names no store.
func NewKey(now time.Time, labelID uuid.UUID) string {
	return KeyAt(now) + "_" + labelID.String() + "_" + uuid.New().String()[24:]
}

// Place adds the id of the configured store to a new key. It fails unless this database may upload.
func (s *Stores) Place(key string) (string, error) {
	id, err := s.permitted()
	return key + storeSuffix + strconv.Itoa(int(id)), err
}

// ParseKeys returns the keys that Waybill made, and the id of the label of each.
func ParseKeys(listed []string) (keys []string, labelIDs []uuid.UUID) {
	for _, key := range listed {
		parts := strings.Split(key, "_")
		if len(parts) != 3 {
			continue
		}
		_, timeErr := time.Parse(keyTime, parts[0])
		if id, err := uuid.Parse(parts[1]); timeErr == nil && err == nil {
			keys, labelIDs = append(keys, key), append(labelIDs, id)
		}
	}
	return keys, labelIDs
}

// storeOf returns the id of the store that a key names, or 0.
func storeOf(key string) int32 {
	_, suffix, _ := strings.Cut(key, storeSuffix)
	id, _ := strconv.ParseInt(suffix, 10, 32)
	return int32(id)
}
