package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
)

// tick is the unit in which Linux counts processor time for /proc, on every machine.
const tick = 10 * time.Millisecond

// spending is what was used up so far.
type spending struct {
	// processor is by program; Postgres' backends count apart by whom they work for.
	processor map[string]time.Duration

	// machine is what all processors have worked, whoever for.
	machine time.Duration

	wal int64 // bytes written to Postgres' log
}

// ours is the processor time of everything that we have started, and of ourselves.
func (sp spending) ours() (sum time.Duration) {
	for _, t := range sp.processor {
		sum += t
	}
	return sum
}

// service returns a figure for the CPU time of the APIs, the workers and Postgres together, followed by one for each of
// them. total gives the name, unit and target. The values are seconds of CPU time divided by per.
func (sp spending) service(total figure, per float64) []figure {
	figures := []figure{total}
	for _, program := range []string{"api", "worker", "postgres"} {
		f := figure{What: total.What + ": " + program, Unit: total.Unit, MayBeZero: total.MayBeZero}
		for name, t := range sp.processor {
			if strings.HasPrefix(name, program) && name != "postgres for bench" {
				f.Value += t.Seconds() / per
			}
		}
		figures[0].Value += f.Value
		figures = append(figures, f)
	}
	return figures
}

// spent reads what was used up until now.
func (s *stack) spent() (spending, error) {
	sp := spending{processor: map[string]time.Duration{}}
	for _, p := range s.running {
		t, err := processorTime(p.PID())
		if err != nil {
			return sp, err
		}
		sp.processor[p.Name] += t
	}
	own, err := processorTime(os.Getpid())
	if err != nil {
		return sp, err
	}
	sp.processor["load"] = own
	if err := s.postgresTime(sp.processor); err != nil {
		return sp, err
	}
	if sp.machine, _, err = machineTimes(); err != nil {
		return sp, err
	}
	err = s.db.QueryRow(s.run.ctx, `SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0')::bigint`).Scan(&sp.wal)
	return sp, err
}

// postgresTime adds up the server's processes. Those that have ended are in the first one's count.
func (s *stack) postgresTime(sum map[string]time.Duration) error {
	postmaster, err := s.postmaster()
	if err != nil {
		return err
	}
	rows, _ := s.db.Query(s.run.ctx, `SELECT pid, application_name FROM pg_stat_activity WHERE backend_type = 'client backend'`)
	clients := map[int]string{}
	var backend int
	var client string
	if _, err := pgx.ForEachRow(rows, []any{&backend, &client}, func() error {
		clients[backend] = client
		return nil
	}); err != nil {
		return fmt.Errorf("asking whom Postgres works for: %w", err)
	}
	own, reaped, err := processTimes(postmaster)
	if err != nil {
		return err
	}
	sum["postgres"] += own + reaped
	for _, pid := range children(postmaster) {
		t, err := processorTime(pid)
		if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
			continue // It has just ended; the next look finds it in the first one's count.
		}
		if err != nil {
			return err
		}
		if client := clients[pid]; client != "" {
			sum["postgres for "+client] += t
		} else {
			sum["postgres"] += t
		}
	}
	return nil
}

// postmaster is the server's first process.
func (s *stack) postmaster() (int, error) {
	text, err := os.ReadFile(filepath.Join(s.cluster.Dir(), "data", "postmaster.pid"))
	if err != nil {
		return 0, fmt.Errorf("finding Postgres' process: %w", err)
	}
	first, _, _ := strings.Cut(string(text), "\n")
	return strconv.Atoi(first)
}

// children are the processes that a process has started and that still run.
func children(pid int) []int {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", pid, pid)) // None, without the file.
	var found []int
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			found = append(found, child)
		}
	}
	return found
}

func processorTime(pid int) (time.Duration, error) {
	own, _, err := processTimes(pid)
	return own, err
}

// processTimes are the processor time of a process, and that of its children that have ended.
func processTimes(pid int) (own, reaped time.Duration, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, fmt.Errorf("reading a process's time: %w", err)
	}
	// The name may hold anything; what follows it begins with the third field of proc(5).
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	var ticks [4]int64
	for i := range ticks {
		if ticks[i], err = strconv.ParseInt(fields[11+i], 10, 64); err != nil {
			return 0, 0, fmt.Errorf("reading a process's time: %w", err)
		}
	}
	return time.Duration(ticks[0]+ticks[1]) * tick, time.Duration(ticks[2]+ticks[3]) * tick, nil
}

// machineTimes returns how long all cores together have been busy and idle. Time that the machine's host took from them
// counts as busy, and waiting for a disk as idle.
func machineTimes() (busy, idle time.Duration, err error) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0, fmt.Errorf("reading the processors' time: %w", err)
	}
	line, _, _ := strings.Cut(string(text), "\n")
	for i, field := range strings.Fields(line) {
		const name, unused, waiting, guest = 0, 4, 5, 9 // proc(5); guests are in user and nice already
		if i == name || i >= guest {
			continue
		}
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, 0, fmt.Errorf("reading the processors' time: %w", err)
		}
		if i == unused || i == waiting {
			idle += time.Duration(n) * tick
		} else {
			busy += time.Duration(n) * tick
		}
	}
	return busy, idle, nil
}

// peakMemory is the most that a program had resident so far.
func peakMemory(pid int) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, fmt.Errorf("reading a process's memory: %w", err)
	}
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	line, _, _ := strings.Cut(rest, "kB")
	kib, err := strconv.ParseInt(strings.TrimSpace(line), 10, 64)
	return kib << 10, err
}

// minus is what was used up since.
func (sp spending) minus(before spending) spending {
	d := spending{processor: map[string]time.Duration{}, machine: sp.machine - before.machine, wal: sp.wal - before.wal}
	for name, t := range sp.processor {
		d.processor[name] = t - before.processor[name]
	}
	return d
}

// memory is the most that each program had resident.
func (s *stack) memory() (map[string]int64, error) {
	most := map[string]int64{}
	for _, p := range s.running {
		m, err := peakMemory(p.PID())
		if err != nil {
			return nil, err
		}
		most[p.Name] = max(most[p.Name], m)
	}
	return most, nil
}
