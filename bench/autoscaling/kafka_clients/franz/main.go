// A franz-go consumer at its defaults, with the environment of PlainConsumer.java.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	cost, err := time.ParseDuration(os.Getenv("RECORD_COST_MS") + "ms")
	if err != nil {
		log.Fatal(err)
	}
	handled, err := os.OpenFile(os.Getenv("HANDLED"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(os.Getenv("CONSUMER_BOOTSTRAP_SERVERS")),
		kgo.ConsumerGroup(os.Getenv("CONSUMER_GROUP_ID")),
		kgo.ConsumeTopics(strings.Split(os.Getenv("TOPICS"), ",")...))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	fmt.Println("state RUNNING")
	for running.Err() == nil {
		client.PollFetches(running).EachRecord(func(record *kgo.Record) {
			if _, err := fmt.Fprintf(handled, "%s %d\n", record.Value, time.Now().UnixMilli()); err != nil {
				log.Fatal(err)
			}
			time.Sleep(cost)
		})
	}
	if err := client.CommitUncommittedOffsets(context.Background()); err != nil {
		log.Print("the last commit failed, so its records may be delivered again: ", err)
	}
}
