package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"time"
)

// The method and its constants are those of ViewMeter in shoal-bench.
const (
	viewStep        = 20 * time.Millisecond
	viewCalm        = 6 * time.Second
	viewLimit       = 10 * time.Minute
	viewLossPercent = 20
)

// viewFault is one row: a fault of one member, which comes count times.
type viewFault struct {
	effect      string
	length, gap time.Duration
	count       int
}

// wrongViews are the seconds for which views were wrong in one row.
type wrongViews struct {
	Missing  float64 `json:"missing"`
	Stale    float64 `json:"stale"`
	Impaired float64 `json:"impaired"`
}

type viewMeter struct {
	cluster *cluster
	crashed map[string]bool
	victim  *node
	times   wrongViews
}

func parseViewFaults(text string) ([]viewFault, error) {
	var faults []viewFault
	for _, word := range strings.Split(text, ",") {
		var f viewFault
		_, err := fmt.Sscanf(strings.ReplaceAll(word, ":", " "), "%s %d %d %d", &f.effect, &f.length, &f.gap, &f.count)
		if err != nil || !strings.Contains(" killed silent cut freeze pause loss ", " "+f.effect+" ") {
			return nil, fmt.Errorf("--faults has %q, but takes EFFECT:MILLISECONDS:GAP:COUNT", word)
		}
		f.length, f.gap = f.length*time.Millisecond, f.gap*time.Millisecond
		faults = append(faults, f)
	}
	return faults, nil
}

// measureViews plays the faults one after the other in one cluster, and prints a row for each.
func measureViews(o options) error {
	faults, err := parseViewFaults(o.faults)
	if err != nil {
		return err
	}
	if len(faults) >= o.nodes {
		return fmt.Errorf("%d faults need more than %d nodes", len(faults), o.nodes)
	}
	m := viewMeter{cluster: newCluster(o.nodes, o.suspicion), crashed: map[string]bool{}}
	if err := m.cluster.form(o.limit); err != nil {
		return err
	}
	places := rand.New(rand.NewSource(o.seed)).Perm(o.nodes - 1)
	var rows []wrongViews
	for row, fault := range faults {
		m.victim, m.times = m.cluster.nodes[1+places[row]], wrongViews{}
		if err := m.play(fault); err != nil {
			return err
		}
		ended := time.Now()
		for rightSince := ended; time.Since(rightSince) < viewCalm; {
			if time.Since(ended) > viewLimit {
				return fmt.Errorf("%v after the fault in row %d, views were still wrong", viewLimit, row+1)
			}
			if m.sample(false, viewStep) {
				rightSince = time.Now()
			}
		}
		rows = append(rows, m.times)
	}
	return json.NewEncoder(os.Stdout).Encode(rows)
}

func (m *viewMeter) play(fault viewFault) error {
	switch fault.effect {
	case "killed":
		m.crashed[m.victim.name()] = true
		m.victim.transport.crash(killed)
		return m.victim.list.Shutdown()
	case "silent":
		m.crashed[m.victim.name()] = true
		m.victim.transport.crash(mute)
		return nil
	}
	isCut, isStill := fault.effect == "cut" || fault.effect == "freeze", fault.effect == "freeze" || fault.effect == "pause"
	for number := 0; number < fault.count; number++ {
		if number > 0 {
			m.watch(false, fault.gap)
		}
		if isStill {
			m.victim.transport.standstill.Lock()
		}
		if isCut {
			isolated.Store(m.victim.address(), true)
		}
		if fault.effect == "loss" {
			lossPercent.Store(viewLossPercent)
		}
		m.watch(isCut || isStill, fault.length)
		lossPercent.Store(0)
		isolated.Delete(m.victim.address())
		if isStill {
			m.victim.transport.standstill.Unlock()
		}
	}
	return nil
}

func (m *viewMeter) watch(isDown bool, span time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); {
		step := time.Until(end)
		if step > viewStep {
			step = viewStep
		}
		m.sample(isDown, step)
	}
}

// sample lets time pass, and adds it for each view that was wrong at its beginning. It says whether one was.
func (m *viewMeter) sample(isDown bool, step time.Duration) bool {
	start, failedCount := time.Now(), len(m.crashed)
	if isDown {
		failedCount++
	}
	var missing, stale, impaired, healthy float64
	m.cluster.mutex.Lock()
	for _, n := range m.cluster.nodes {
		if m.crashed[n.name()] {
			continue
		}
		failed := 0
		for name := range n.absent {
			if m.crashed[name] || isDown && name == m.victim.name() {
				failed++
			}
		}
		if n == m.victim {
			impaired += oneIf(len(n.absent) > failed)
			continue
		}
		healthy++
		missing += oneIf(len(n.absent) > failed)
		stale += oneIf(failed < failedCount)
	}
	m.cluster.mutex.Unlock()
	time.Sleep(step)
	seconds := time.Since(start).Seconds()
	m.times.Missing += seconds * missing / healthy
	m.times.Stale += seconds * stale / healthy
	m.times.Impaired += seconds * impaired
	return missing+stale+impaired > 0
}

func oneIf(isSo bool) float64 {
	if isSo {
		return 1
	}
	return 0
}
