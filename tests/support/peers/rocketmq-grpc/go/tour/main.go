// The tour of tour.py, with the Go client.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	mq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func config(group string) *mq.Config {
	return &mq.Config{Endpoint: os.Args[1], ConsumerGroup: group, Credentials: &credentials.SessionCredentials{}}
}

func message(topic, body string) *mq.Message {
	result := &mq.Message{Topic: topic, Body: []byte(body)}
	result.SetTag("tag")
	result.SetKeys("key")
	result.AddProperty("colour", "blue")
	return result
}

func report(consumer string, got *mq.MessageView) string {
	body := string(got.GetBody())
	fmt.Println("got", consumer, strings.TrimSpace(body), len(body), got.GetDeliveryAttempt(), *got.GetTag(),
		strings.Join(got.GetKeys(), ","), got.GetProperties()["colour"])
	return body
}

func produce(ctx context.Context, normal, fifo, other string) {
	checker := &mq.TransactionChecker{Check: func(*mq.MessageView) mq.TransactionResolution { return mq.COMMIT }}
	producer := must(mq.NewProducer(config(""), mq.WithTopics(normal, fifo, other), mq.WithTransactionChecker(checker)))
	check(producer.Start())
	for i := range 8 {
		must(producer.Send(ctx, message(normal, fmt.Sprint("normal", i))))
		ordered := message(fifo, fmt.Sprint("fifo", i))
		ordered.SetMessageGroup("group")
		must(producer.Send(ctx, ordered))
	}
	must(producer.Send(ctx, message(other, "large"+strings.Repeat(" ", 4*1024*1024-5))))
	delayed := message(other, "delayed")
	delayed.SetDelayTimestamp(time.Now().Add(2 * time.Second))
	must(producer.Send(ctx, delayed))
	for _, end := range []string{"rollback", "commit", "checked"} {
		transaction := producer.BeginTransaction()
		must(producer.SendWithTransaction(ctx, message(other, end), transaction))
		if end == "commit" {
			check(transaction.Commit())
		} else if end == "rollback" {
			check(transaction.RollBack())
		}
	}
}

func main() {
	ctx := context.Background()
	normal, fifo, other := os.Args[2]+"-normal", os.Args[2]+"-fifo", os.Args[2]+"-other"
	produce(ctx, normal, fifo, other)
	listener := &mq.FuncMessageListener{Consume: func(got *mq.MessageView) mq.ConsumerResult {
		if strings.HasSuffix(report("push", got), "3") && got.GetDeliveryAttempt() == 1 {
			return mq.FAILURE
		}
		return mq.SUCCESS
	}}
	for _, topic := range []string{normal, fifo} {
		check(must(mq.NewPushConsumer(config(topic), mq.WithPushMessageListener(listener),
			mq.WithPushSubscriptionExpressions(map[string]*mq.FilterExpression{topic: mq.SUB_ALL}))).Start())
	}
	filters := map[string]*mq.FilterExpression{normal: mq.NewFilterExpression("tag"), other: mq.SUB_ALL}
	simple := must(mq.NewSimpleConsumer(config(other), mq.WithSimpleAwaitDuration(20*time.Second),
		mq.WithSimpleSubscriptionExpressions(filters)))
	check(simple.Start())
	for {
		messages, err := simple.Receive(ctx, 16, time.Minute)
		if err != nil && !strings.Contains(err.Error(), "MESSAGE_NOT_FOUND") {
			panic(err)
		}
		for _, got := range messages {
			check(simple.Ack(ctx, got))
			report("simple", got)
		}
	}
}
