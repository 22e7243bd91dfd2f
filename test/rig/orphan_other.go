//go:build !linux

package rig

import "syscall"

// processAttributes is empty, because only Linux has a parent-death signal.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{} }
