// Puts new keys without waiting for answers, until its input is closed. Arguments: ENDPOINTS RUN RATE DEADLINE.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

func event(words ...any) {
	fmt.Println(append([]any{time.Now().UnixMicro()}, words...)...)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func put(client *etcd.Client, key string, deadline time.Duration) {
	limited, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	event("begin", key, "all")
	outcome := "ok"
	if _, err := client.Put(limited, key, "1"); err != nil {
		outcome = err.Error()
	}
	event("end", key, outcome)
}

func listStored(client *etcd.Client, prefix string) {
	limited, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	found, err := client.Get(limited, prefix, etcd.WithPrefix())
	check(err)
	for _, pair := range found.Kvs {
		event("stored", string(pair.Key))
	}
}

func main() {
	prefix := os.Args[2] + "."
	rate, err := strconv.Atoi(os.Args[3])
	check(err)
	deadline, err := time.ParseDuration(os.Args[4])
	check(err)
	client, err := etcd.New(etcd.Config{Endpoints: strings.Split(os.Args[1], ",")})
	check(err)
	dismissed := make(chan struct{})
	go func() {
		io.ReadAll(os.Stdin)
		close(dismissed)
	}()
	var open sync.WaitGroup
	due := time.Now()
	for number := 0; ; number++ {
		// As in the simulator, a gap is between half and one and a half times the average.
		due = due.Add(time.Duration((0.5 + rand.Float64()) * float64(time.Second) / float64(rate)))
		select {
		case <-time.After(time.Until(due)):
			open.Go(func() { put(client, prefix+strconv.Itoa(number), deadline) })
		case <-dismissed:
			open.Wait()
			listStored(client, prefix)
			return
		}
	}
}
