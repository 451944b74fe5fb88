// The consumers of failing.py, with the Go client.
package main

import (
	"fmt"
	"os"
	"sync"
	"time"

	mq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
)

func start(group, topic string) error {
	var mutex sync.Mutex
	calls := map[string]int{}
	listener := &mq.FuncMessageListener{Consume: func(got *mq.MessageView) mq.ConsumerResult {
		var name string
		var failures int
		if _, err := fmt.Sscan(string(got.GetBody()), &name, &failures); err != nil {
			panic(err)
		}
		mutex.Lock()
		defer mutex.Unlock()
		calls[name]++
		fmt.Println("call", group, name, got.GetDeliveryAttempt(), time.Now().UnixMilli())
		if os.Args[2] == "fail" && calls[name] <= failures {
			return mq.FAILURE
		}
		return mq.SUCCESS
	}}
	config := &mq.Config{Endpoint: os.Args[1], ConsumerGroup: group, Credentials: &credentials.SessionCredentials{}}
	consumer, err := mq.NewPushConsumer(config, mq.WithPushMessageListener(listener),
		mq.WithPushSubscriptionExpressions(map[string]*mq.FilterExpression{topic: mq.SUB_ALL}))
	if err != nil {
		return err
	}
	return consumer.Start()
}

func main() {
	for i := 3; i < len(os.Args); i += 2 {
		if err := start(os.Args[i], os.Args[i+1]); err != nil {
			panic(err)
		}
	}
	select {}
}
