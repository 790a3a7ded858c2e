// A worker on a queue. It writes each job to a file that is named after the job's sequence.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	client := must(nats.Connect(os.Getenv("NATS_URL"), nats.MaxReconnects(-1)))
	defer client.Close()
	js := must(jetstream.New(client))
	consumer := must(js.CreateOrUpdateConsumer(ctx, "JOBS", jetstream.ConsumerConfig{Durable: "worker"}))
	jobs := must(consumer.Consume(work, jetstream.PullExpiry(2*time.Second)))
	log.Print("ready")

	<-ctx.Done()
	jobs.Drain()
	<-jobs.Closed()
}

// A job that is delivered again overwrites its own file, so the work is idempotent.
func work(job jetstream.Msg) {
	name := fmt.Sprint(must(job.Metadata()).Sequence.Stream)
	if err := os.WriteFile(filepath.Join(os.Getenv("RESULTS"), name), job.Data(), 0o600); err != nil {
		log.Fatal(err)
	}
	if err := job.Ack(); err != nil {
		log.Print(err)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
