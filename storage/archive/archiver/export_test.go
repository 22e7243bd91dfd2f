package archiver

import "waybill/storage/archive"

// WrapStore replaces the archiver's store.
func (a *Archiver) WrapStore(wrap func(archive.Store) archive.Store) { a.store = wrap(a.store) }
