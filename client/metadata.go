package client

// Metadata is your own keys and values for an order. Reads and events return them until the order is erased, and no
// carrier gets them. An order may have 50 keys of 40 characters, values of 500 characters, and 4,096 bytes in all.
//
// Requests and labels hold a pointer to it, so that they stay comparable:
//
//	request.Metadata = &client.Metadata{"customer": "c_17"}
type Metadata map[string]string

// Get returns the value of a key, or "" if there is none. The pointer may be nil.
func (m *Metadata) Get(key string) string {
	if m == nil {
		return ""
	}
	return (*m)[key]
}
