// Stock Go producers at their defaults that each begin ten synchronous sends a second.
//
// An argument is NAME,NAMESRV,TOPIC. It prints "sent|failed NAME NUMBER TIME_MS" for each message, whose key is
// NAME/NUMBER.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func send(client rocketmq.Producer, name, topic string, number int) {
	message := primitive.NewMessage(topic, []byte("order")).WithKeys([]string{fmt.Sprintf("%s/%d", name, number)})
	outcome := "failed"
	if result, err := client.SendSync(context.Background(), message); err == nil && result.Status == primitive.SendOK {
		outcome = "sent"
	}
	fmt.Println(outcome, name, number, time.Now().UnixMilli())
}

func produce(name, nameServer, topic string) {
	client, err := rocketmq.NewProducer(producer.WithGroupName("steady"), producer.WithInstanceName(name),
		producer.WithNsResolver(primitive.NewPassthroughResolver([]string{nameServer})))
	if err == nil {
		err = client.Start()
	}
	if err != nil {
		log.Fatal(err)
	}
	for number := 0; ; number++ {
		time.Sleep(100 * time.Millisecond)
		go send(client, name, topic, number)
	}
}

func main() {
	rlog.SetLogLevel("fatal")
	for _, argument := range os.Args[1:] {
		parts := strings.Split(argument, ",")
		go produce(parts[0], parts[1], parts[2])
	}
	select {}
}
