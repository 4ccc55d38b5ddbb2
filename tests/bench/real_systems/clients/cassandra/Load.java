import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DefaultConsistencyLevel;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Reads and writes at a steady rate, without waiting for answers. Arguments: ADDRESS LEVEL RATE SHARE_OF_READS.
 * With only an address, it creates the table.
 */
public final class Load {
    private static final int KEYS = 240;

    public static void main(String[] arguments) {
        var contact = new InetSocketAddress(arguments[0], 9042);
        try (var session = CqlSession.builder().addContactPoint(contact).withLocalDatacenter("datacenter1").build()) {
            if (arguments.length == 1) {
                createTable(session);
            } else {
                var level = DefaultConsistencyLevel.valueOf(arguments[1]);
                send(session, level, Integer.parseInt(arguments[2]), Double.parseDouble(arguments[3]));
            }
        }
    }

    private static void createTable(CqlSession session) {
        for (String text : List.of(
                "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
                "CREATE TABLE shop.items (key int PRIMARY KEY, value int)")) {
            session.execute(SimpleStatement.newInstance(text).setTimeout(Duration.ofMinutes(1)));
        }
    }

    private static void send(CqlSession session, DefaultConsistencyLevel level, int rate, double reads) {
        var read = session.prepare("SELECT value FROM shop.items WHERE key = ?");
        var write = session.prepare("INSERT INTO shop.items (key, value) VALUES (?, ?)");
        Random random = new Random();
        Thread input = Events.watchInput();
        long start = System.nanoTime();
        for (int number = 0; input.isAlive(); number++) {
            LockSupport.parkNanos(start + number * 1_000_000_000L / rate - System.nanoTime());
            int id = number;
            int key = random.nextInt(KEYS);
            boolean isRead = random.nextDouble() < reads;
            var statement = isRead ? read.bind(key) : write.bind(key, number);
            Events.print("begin " + id + (isRead ? " read" : " write"));
            session.executeAsync(statement.setConsistencyLevel(level))
                    .whenComplete((rows, error) -> Events.print("end " + id + " " + (error == null ? "ok" : nameOf(error))));
        }
    }

    /** The error's class. If the driver has run out of nodes, their own errors follow in parentheses. */
    private static String nameOf(Throwable error) {
        if (error instanceof CompletionException) {
            return nameOf(error.getCause());
        }
        String name = error.getClass().getSimpleName();
        if (error instanceof AllNodesFailedException all && !all.getAllErrors().isEmpty()) {
            var causes = all.getAllErrors().values().stream().flatMap(List::stream).map(Load::nameOf);
            return name + causes.distinct().sorted().collect(Collectors.joining(", ", "(", ")"));
        }
        return name;
    }
}
