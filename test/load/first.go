package load

import (
	"fmt"
	"os"
	"runtime"
)

// GoFirst gives the session of a process more weight than those beside it, where Linux shares the processors out
// among sessions (sched(7), autogroup) and lets us say so: as a service manager does for what answers people. See
// docs/operators/operating.md, "Handle overload".
func GoFirst(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte("-15"), 0o600)
}

// Processors is how many processors (GOMAXPROCS) each program of ours gets where all of them and Postgres share this
// machine: half of what there is. A Go program that could use another wakes it for every request, and it is busy with
// somebody else's work. See docs/operators/operating.md, "Handle overload".
func Processors() int { return max(1, runtime.NumCPU()/2) }
