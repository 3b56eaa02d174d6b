// Makes guarded calls for ../../package_calls.py, which describes the protocol.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"

	"baton.example/baton"
)

func run(client *baton.Client, prefix string, calls, atOnce int) int64 {
	var ran atomic.Int64
	var rows sync.WaitGroup
	count := func(context.Context, *baton.Lock) error {
		ran.Add(1)
		return nil
	}
	for first := 0; first < atOnce; first++ {
		rows.Add(1)
		go func(number int) {
			defer rows.Done()
			for ; number < calls; number += atOnce {
				job := baton.Job{Name: fmt.Sprint(prefix, ".", number), Cron: os.Getenv("CRON")}
				if _, err := client.Run(context.Background(), job, count); err != nil {
					log.Fatal(err)
				}
			}
		}(first)
	}
	rows.Wait()
	return ran.Load()
}

func main() {
	client, err := baton.New(baton.Config{})
	if err != nil {
		log.Fatal(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var prefix string
		var calls, atOnce int
		if _, err := fmt.Sscan(lines.Text(), &prefix, &calls, &atOnce); err != nil {
			log.Fatal(err)
		}
		fmt.Println(run(client, prefix, calls, atOnce))
	}
}
