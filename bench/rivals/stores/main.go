// Command store-load drives etcd or NATS JetStream with its official Go client, or Shoal over gRPC, for `shoal-bench`.
//
// Usage: store-load etcd|nats|shoal ADDRESS write|read IN-FLIGHT SECONDS BYTES
//
// The 1,000 keys must exist. All calls share one connection, on which the clients batch what they send. The program prints
// the calls per second, and the median and p99 latency in seconds, as JSON. `make rivals` builds it.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"sort"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"go.etcd.io/etcd/clientv3"
)

const keyCount = 1000

// call writes or reads the key with this number.
type call func(key int) error

func main() {
	if len(os.Args) != 7 {
		log.Fatal("usage: store-load etcd|nats|shoal ADDRESS write|read IN-FLIGHT SECONDS BYTES")
	}
	// With its tiny heap, this program would spend the servers' CPU time on collecting garbage.
	debug.SetGCPercent(2000)
	connect := map[string]func(string, bool, []byte) call{"etcd": etcd, "nats": jetStream, "shoal": shoal}[os.Args[1]]
	if connect == nil {
		log.Fatalf("%q is not etcd, nats or shoal", os.Args[1])
	}
	inFlight, seconds := must(strconv.Atoi(os.Args[4])), must(strconv.ParseFloat(os.Args[5], 64))
	next := connect(os.Args[2], os.Args[3] == "write", make([]byte, must(strconv.Atoi(os.Args[6]))))
	check(next(0))
	times := measure(next, inFlight, time.Duration(seconds*float64(time.Second)))
	rank := func(percent int) float64 { return times[(percent*len(times)+99)/100-1] }
	check(json.NewEncoder(os.Stdout).Encode(
		map[string]float64{"perSecond": float64(len(times)) / seconds, "p50": rank(50), "p99": rank(99)}))
}

// measure keeps calls in flight for a time, and returns how many seconds each took, sorted.
func measure(next call, inFlight int, duration time.Duration) []float64 {
	end, results := time.Now().Add(duration), make(chan []float64)
	for worker := 0; worker < inFlight; worker++ {
		go func(worker int) {
			var times []float64
			for start := time.Now(); start.Before(end); start = time.Now() {
				check(next((worker*31 + len(times)) % keyCount))
				times = append(times, time.Since(start).Seconds())
			}
			results <- times
		}(worker)
	}
	var all []float64
	for worker := 0; worker < inFlight; worker++ {
		all = append(all, <-results...)
	}
	sort.Float64s(all)
	return all
}

func etcd(address string, isWrite bool, value []byte) call {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{address}, DialTimeout: 10 * time.Second}))
	return func(key int) error {
		name := fmt.Sprintf("key:%d", key)
		if isWrite {
			_, err := client.Put(context.Background(), name, string(value))
			return err
		}
		answer, err := client.Get(context.Background(), name)
		if err == nil && len(answer.Kvs) == 0 {
			return errors.New(name + " is missing")
		}
		return err
	}
}

func jetStream(address string, isWrite bool, value []byte) call {
	bucket := must(must(must(nats.Connect(address)).JetStream()).KeyValue("bench"))
	return func(key int) (err error) {
		name := fmt.Sprintf("key.%d", key)
		if isWrite {
			_, err = bucket.Put(name, value)
		} else {
			_, err = bucket.Get(name)
		}
		return err
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[Value any](value Value, err error) Value {
	check(err)
	return value
}
