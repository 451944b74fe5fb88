// Stock Go push consumers of the application test. The commands and the ledger are those of tests/application/java.
package main

import (
	"bufio"
	"context"
	"fmt"
	"hash/crc32"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

const toDeadLetters = -1

var (
	name, failures = os.Args[1], os.Args[2]
	calls          atomic.Int64
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func outcomeOf(group string, message *primitive.MessageExt) string {
	fails := message.GetProperty("fails")
	if fails == "never" {
		return "done"
	}
	marker, err := os.OpenFile(filepath.Join(failures, group+"."+message.GetKeys()), os.O_CREATE|os.O_EXCL, 0o644)
	if err == nil {
		check(marker.Close())
		return "failed"
	}
	if fails == "once" {
		return "done"
	}
	return "given-up"
}

func handle(ctx context.Context, group string, message *primitive.MessageExt) consumer.ConsumeResult {
	call := fmt.Sprintf("call=%s/%d", name, calls.Add(1))
	header := message.GetTags() + message.GetProperty("fails") + message.GetProperty("work_ms")
	fmt.Printf("ledger %d start %s group=%s key=%s topic=%s retries=%d digest=%d\n", time.Now().UnixMilli(), call, group,
		message.GetKeys(), message.Topic, message.ReconsumeTimes, crc32.ChecksumIEEE(append([]byte(header), message.Body...)))
	workMs, err := strconv.Atoi(message.GetProperty("work_ms"))
	check(err)
	time.Sleep(time.Duration(workMs) * time.Millisecond)
	outcome := outcomeOf(group, message)
	fmt.Printf("ledger %d end %s outcome=%s\n", time.Now().UnixMilli(), call, outcome)
	if outcome == "done" {
		return consumer.ConsumeSuccess
	}
	if concurrent, ok := primitive.GetConcurrentlyCtx(ctx); ok && outcome == "given-up" {
		concurrent.DelayLevelWhenNextConsume = toDeadLetters
	}
	return consumer.ConsumeRetryLater
}

func start(command map[string]string) rocketmq.PushConsumer {
	client, err := rocketmq.NewPushConsumer(
		consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{command["namesrv"]})),
		consumer.WithCredentials(primitive.Credentials{AccessKey: os.Getenv("ACCESS_KEY"), SecretKey: os.Getenv("SECRET_KEY")}),
		consumer.WithGroupName(command["group"]))
	check(err)
	check(client.Subscribe(command["topic"], consumer.MessageSelector{Type: consumer.TAG, Expression: command["tag"]},
		func(ctx context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			return handle(ctx, command["group"], messages[0]), nil
		}))
	check(client.Start())
	return client
}

func main() {
	rlog.SetLogLevel("warn")
	var consumers []rocketmq.PushConsumer
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		command := map[string]string{}
		for _, word := range strings.Fields(input.Text()) {
			field, value, _ := strings.Cut(word, "=")
			command[field] = value
		}
		switch command["do"] {
		case "consume":
			consumers = append(consumers, start(command))
		case "close":
			for _, client := range consumers {
				check(client.Shutdown())
			}
			consumers = nil
		default:
			log.Fatal("unknown command: ", command)
		}
		fmt.Println("ok")
	}
}
