// A stock Go consumer that logs the start and end of each message. support/workers.py describes the options.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

var (
	namesrv = flag.String("namesrv", "", "name server")
	topic   = flag.String("topic", "", "topic")
	group   = flag.String("group", "", "consumer group")
	mode    = flag.String("mode", "push", "push, orderly, broadcast, suspend or pull")
	tag     = flag.String("tag", "*", "tag filter")
	fail    = flag.String("fail", "", "key of a message that always fails")
	hang    = flag.String("hang", "", "keys of messages whose handlers never return, separated by |")
	gate    = flag.String("gate", "", "a file without which no handler returns")
	user    = flag.String("user", "", "ACCESS_KEY:SECRET_KEY")
	retryMs = flag.Int("retry_ms", 0, "every message fails once, and the retry of each 19th takes this long")
	workMs  = flag.Int("work_ms", 0, "processing time per message")
	callMs  = flag.Int("call_ms", 0, "processing time per call of the listener, for the first topic")
	also    = flag.String("also", "", "a second topic")
	panics  = flag.String("panic", "", "prefix of the keys whose handlers panic")
	batch   = flag.Int("batch", 1, "messages per call of the listener")
	start   = flag.String("start", "last", "start of a new group: first, last, or a time in Unix seconds")
	threads = flag.Int("threads", 0, "handlers that run at once")
	retries = flag.Int("retries", -1, "retry limit")
)

func event(kind string, m *primitive.MessageExt) {
	fmt.Println("event", kind, os.Getpid(), m.GetKeys(), m.Topic, m.ReconsumeTimes, m.BornTimestamp,
		time.Now().UnixMicro())
}

func process(ctx context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	if *callMs > 0 && messages[0].Topic == *topic {
		return processInOneCall(messages), nil
	}
	for _, message := range messages {
		if result := processOne(ctx, message); result != consumer.ConsumeSuccess {
			return result, nil
		}
	}
	return consumer.ConsumeSuccess, nil
}

func processInOneCall(messages []*primitive.MessageExt) consumer.ConsumeResult {
	fmt.Println("call", len(messages))
	for _, message := range messages {
		event("start", message)
	}
	time.Sleep(time.Duration(*callMs) * time.Millisecond)
	for _, message := range messages {
		event("done", message)
	}
	return consumer.ConsumeSuccess
}

var retried atomic.Int32

func processOne(ctx context.Context, message *primitive.MessageExt) consumer.ConsumeResult {
	event("start", message)
	if *panics != "" && strings.HasPrefix(message.GetKeys(), *panics) {
		panic("the handler of " + message.GetKeys() + " panics")
	}
	for *gate != "" {
		if _, err := os.Stat(*gate); err == nil {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	if *hang != "" && strings.Contains("|"+*hang+"|", "|"+message.GetKeys()+"|") {
		time.Sleep(24 * time.Hour)
	}
	time.Sleep(time.Duration(*workMs) * time.Millisecond)
	if message.ReconsumeTimes > 0 && retried.Add(1)%19 == 1 {
		time.Sleep(time.Duration(*retryMs) * time.Millisecond)
	}
	if message.GetKeys() != *fail && (*retryMs == 0 || message.ReconsumeTimes > 0) {
		event("done", message)
		return consumer.ConsumeSuccess
	}
	event("failed", message)
	if concurrent, ok := primitive.GetConcurrentlyCtx(ctx); ok {
		concurrent.DelayLevelWhenNextConsume = 1
		return consumer.ConsumeRetryLater
	}
	return consumer.SuspendCurrentQueueAMoment
}

func poll(options []consumer.Option, selector consumer.MessageSelector) {
	client, err := rocketmq.NewPullConsumer(options...)
	check(err)
	check(client.Subscribe(*topic, selector))
	check(client.Start())
	fmt.Println("ready")
	ctx := context.Background()
	for {
		if request, err := client.Poll(ctx, time.Second); err == nil {
			result, _ := process(ctx, request.GetMsgList()...)
			client.ACK(ctx, request, result)
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	flag.Parse()
	rlog.SetLogLevel("warn")
	options := []consumer.Option{
		consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{*namesrv})),
		consumer.WithGroupName(*group),
		consumer.WithConsumerOrder(*mode == "orderly"),
		consumer.WithMaxReconsumeTimes(int32(*retries)),
		consumer.WithConsumeMessageBatchMaxSize(*batch),
	}
	if *threads > 0 {
		options = append(options, consumer.WithConsumeGoroutineNums(*threads))
	}
	if *start == "first" {
		options = append(options, consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	} else if seconds, err := strconv.ParseInt(*start, 10, 64); err == nil {
		options = append(options, consumer.WithConsumeFromWhere(consumer.ConsumeFromTimestamp),
			consumer.WithConsumeTimestamp(time.Unix(seconds, 0).UTC().Format("20060102150405")))
	}
	if *mode == "broadcast" {
		options = append(options, consumer.WithConsumerModel(consumer.BroadCasting),
			consumer.WithInstance(fmt.Sprint(os.Getpid())), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	}
	if access, secret, ok := strings.Cut(*user, ":"); ok {
		options = append(options, consumer.WithCredentials(primitive.Credentials{AccessKey: access, SecretKey: secret}))
	}
	selector := consumer.MessageSelector{Type: consumer.TAG, Expression: *tag}
	if *mode == "pull" {
		poll(options, selector)
	}
	client, err := rocketmq.NewPushConsumer(options...)
	check(err)
	check(client.Subscribe(*topic, selector, process))
	if *also != "" {
		check(client.Subscribe(*also, consumer.MessageSelector{}, process))
	}
	check(client.Start())
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	fmt.Println("ready")
	if *mode == "suspend" {
		time.Sleep(time.Second)
		client.Suspend()
		time.Sleep(8 * time.Second)
		client.Resume()
	}
	<-stop
	check(client.Shutdown())
}
