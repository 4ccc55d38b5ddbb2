// Puts new keys at a steady rate, without waiting for answers, until its input is closed. Arguments: ENDPOINTS RUN RATE.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// The client has no deadline of its own. This is the time after which a server gives a request up.
const deadline = 7 * time.Second

func event(words ...any) {
	fmt.Println(append([]any{time.Now().UnixMicro()}, words...)...)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func put(client *etcd.Client, key string) {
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
	client, err := etcd.New(etcd.Config{Endpoints: strings.Split(os.Args[1], ",")})
	check(err)
	dismissed := make(chan struct{})
	go func() {
		io.ReadAll(os.Stdin)
		close(dismissed)
	}()
	var open sync.WaitGroup
	ticks := time.Tick(time.Second / time.Duration(rate))
	for number := 0; ; number++ {
		select {
		case <-ticks:
			open.Go(func() { put(client, prefix+strconv.Itoa(number)) })
		case <-dismissed:
			open.Wait()
			listStored(client, prefix)
			return
		}
	}
}
