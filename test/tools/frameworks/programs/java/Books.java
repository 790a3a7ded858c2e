import io.nats.client.Connection;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.ConsumerConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A jnats consumer that appends each order to a file. */
public class Books {
  public static void main(String[] args) throws Exception {
    String[] servers = System.getenv("NATS_URL").split(",");
    Connection nats = Nats.connect(Options.builder().servers(servers).build());
    ConsumerConfiguration durable = ConsumerConfiguration.builder().durable("books").build();
    nats.getStreamContext("ORDERS").createOrUpdateConsumer(durable).consume(Books::book);
    System.out.println("ready");
    Thread.currentThread().join();
  }

  private static void book(Message order) {
    Path books = Path.of(System.getenv("BOOKS"));
    String line = new String(order.getData()) + "\n";
    try {
      Files.writeString(books, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      order.ack();
    } catch (IOException error) {
      order.nak();
    }
  }
}
