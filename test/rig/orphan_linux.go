package rig

import "syscall"

// processAttributes makes a program end with the test, even if the test is killed.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
