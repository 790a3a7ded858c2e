// A stage of a Watermill pipeline. It reads the topic FROM, and publishes each message to the topic
// TO or appends it to the file BOOKS.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/ThreeDotsLabs/watermill"
	wnats "github.com/ThreeDotsLabs/watermill-nats/v2/pkg/nats"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/ThreeDotsLabs/watermill/message/router/plugin"
	"github.com/nats-io/nats.go"
)

func main() {
	url, from, to := os.Getenv("NATS_URL"), os.Getenv("FROM"), os.Getenv("TO")
	logger := watermill.NewStdLogger(false, false)
	jetStream := wnats.JetStreamConfig{
		AutoProvision:    true,
		DurablePrefix:    "stage",
		TrackMsgId:       true,
		SubscribeOptions: []nats.SubOpt{nats.DeliverAll(), nats.AckExplicit()},
	}
	source := wnats.SubscriberConfig{URL: url, QueueGroupPrefix: "stage", JetStream: jetStream}
	subscriber := must(wnats.NewSubscriber(source, logger))
	router := must(message.NewRouter(message.RouterConfig{}, logger))
	router.AddPlugin(plugin.SignalsHandler)
	if to == "" {
		router.AddConsumerHandler("book", from, subscriber, book)
	} else {
		publisher := must(wnats.NewPublisher(wnats.PublisherConfig{URL: url, JetStream: jetStream}, logger))
		router.AddHandler("pass on", from, subscriber, to, publisher, passOn)
	}
	go func() {
		<-router.Running()
		fmt.Println("ready")
	}()
	if err := router.Run(context.Background()); err != nil {
		panic(err)
	}
}

func passOn(order *message.Message) ([]*message.Message, error) {
	return []*message.Message{message.NewMessage(string(order.Payload), order.Payload)}, nil
}

func book(order *message.Message) error {
	books, err := os.OpenFile(os.Getenv("BOOKS"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer books.Close()
	_, err = fmt.Fprintf(books, "%s\n", order.Payload)
	return err
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
