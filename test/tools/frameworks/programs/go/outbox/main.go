// Takes orders over HTTP. One transaction writes an order and its message to PostgreSQL, and
// Watermill's forwarder publishes the message.
package main

import (
	"context"
	"database/sql"
	"net/http"
	"os"

	"github.com/ThreeDotsLabs/watermill"
	wnats "github.com/ThreeDotsLabs/watermill-nats/v2/pkg/nats"
	wsql "github.com/ThreeDotsLabs/watermill-sql/v3/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/components/forwarder"
	"github.com/ThreeDotsLabs/watermill/message"
	_ "github.com/lib/pq"
)

const topic = "outbox"

var logger = watermill.NewStdLogger(false, false)

func main() {
	database := must(sql.Open("postgres", os.Getenv("DATABASE_URL")+"?sslmode=disable"))
	outbox := must(wsql.NewSubscriber(database, wsql.SubscriberConfig{
		SchemaAdapter:    wsql.DefaultPostgreSQLSchema{},
		OffsetsAdapter:   wsql.DefaultPostgreSQLOffsetsAdapter{},
		InitializeSchema: true,
	}, logger))
	publisher := must(wnats.NewPublisher(wnats.PublisherConfig{
		URL:       os.Getenv("NATS_URL"),
		JetStream: wnats.JetStreamConfig{TrackMsgId: true},
	}, logger))
	relay := must(forwarder.NewForwarder(outbox, publisher, logger, forwarder.Config{ForwarderTopic: topic}))

	http.HandleFunc("PUT /orders/{id}", func(response http.ResponseWriter, request *http.Request) {
		if err := place(database, request.PathValue("id")); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		}
	})
	go func() {
		<-relay.Running()
		panic(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
	}()
	if err := relay.Run(context.Background()); err != nil {
		panic(err)
	}
}

// A repeated order has no effect.
func place(database *sql.DB, id string) error {
	transaction, err := database.Begin()
	if err != nil {
		return err
	}
	defer transaction.Rollback()
	inserted, err := transaction.Exec("insert into orders values ($1) on conflict do nothing", id)
	if err != nil || must(inserted.RowsAffected()) == 0 {
		return err
	}
	table := must(wsql.NewPublisher(transaction, wsql.PublisherConfig{SchemaAdapter: wsql.DefaultPostgreSQLSchema{}}, logger))
	outbox := forwarder.NewPublisher(table, forwarder.PublisherConfig{ForwarderTopic: topic})
	if err := outbox.Publish("orders", message.NewMessage(id, []byte(id))); err != nil {
		return err
	}
	return transaction.Commit()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
