import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Logs each successful commit of a consumer. The application does not see the automatic ones. */
public final class Commits implements ConsumerInterceptor<String, String> {
    public void onCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        // An empty commit succeeds without a request.
        if (!offsets.isEmpty()) {
            Events.print("commit");
        }
    }

    public ConsumerRecords<String, String> onConsume(ConsumerRecords<String, String> records) {
        return records;
    }

    public void configure(Map<String, ?> settings) {}

    public void close() {}
}
