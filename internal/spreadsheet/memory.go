package spreadsheet

import "sync/atomic"

// SpareMemory is true in a process that also accepts orders. Such a process refuses a workbook that would take
// hundreds of megabytes to read, although a command would read it.
var SpareMemory atomic.Bool
