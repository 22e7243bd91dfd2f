package service

import "runtime"

// heapHeadroom is how much more is filled than a small heap would be before it is collected.
const heapHeadroom = 16 << 20

// SpareCollections has the garbage collector come as seldom as with a larger heap, until the function that
// it returns is called. The collector comes when the heap has doubled. Ours is small, and each time the
// stacks of a thousand calls under way are read: a sixth of the worker's processor time went there. What is
// reserved for it is never touched, so it takes up no memory; what is filled before a collection does.
func SpareCollections() (stop func()) {
	reserved := make([]byte, heapHeadroom)
	return func() { runtime.KeepAlive(reserved) }
}
