// A stock Go push consumer at its defaults, which records when the handling of each message begins.
//
// NAMESRV, TOPIC and GROUP say what it reads. A message's body is its number and the milliseconds that it takes. The
// number and the Unix time in milliseconds are appended to the file HANDLED.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	rlog.SetLogLevel("error")
	handled, err := os.OpenFile(os.Getenv("HANDLED"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	must(err)
	client, err := rocketmq.NewPushConsumer(consumer.WithGroupName(os.Getenv("GROUP")),
		consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{os.Getenv("NAMESRV")})))
	must(err)
	must(client.Subscribe(os.Getenv("TOPIC"), consumer.MessageSelector{},
		func(_ context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			var number, milliseconds int64
			_, err := fmt.Sscan(string(messages[0].Body), &number, &milliseconds)
			must(err)
			fmt.Fprintf(handled, "%d %d\n", number, time.Now().UnixMilli())
			time.Sleep(time.Duration(milliseconds) * time.Millisecond)
			return consumer.ConsumeSuccess, nil
		}))
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT)
	must(client.Start())
	fmt.Println("state RUNNING")
	<-stop
	must(client.Shutdown())
}
