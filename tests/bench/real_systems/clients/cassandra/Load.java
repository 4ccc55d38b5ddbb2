import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DefaultConsistencyLevel;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.cql.ResultSet;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.metadata.Node;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** Reads and writes a new table without waiting for answers. Arguments: ADDRESS LEVEL RATE SHARE_OF_READS. */
public final class Load {
    private static final String TABLE = "items" + System.currentTimeMillis();

    public static void main(String[] arguments) throws InterruptedException {
        var contact = new InetSocketAddress(arguments[0], 9042);
        try (var session = CqlSession.builder().addContactPoint(contact).withLocalDatacenter("datacenter1").build()) {
            createTable(session);
            var level = DefaultConsistencyLevel.valueOf(arguments[1]);
            send(session, level, Integer.parseInt(arguments[2]), Double.parseDouble(arguments[3]));
        }
    }

    /** The table of an earlier run has hints, and its slow reads would put off speculative retries. */
    private static void createTable(CqlSession session) throws InterruptedException {
        var nodes = List.copyOf(session.getMetadata().getNodes().values());
        var first = nodes.get(0);
        var replication = "{'class': 'NetworkTopologyStrategy', 'datacenter1': 3}";
        ask(session, first, "CREATE KEYSPACE IF NOT EXISTS shop WITH replication = " + replication);
        for (String table : tables(session, first)) {
            ask(session, first, "DROP TABLE shop." + table);
        }
        ask(session, first, "CREATE TABLE shop." + TABLE + " (key int PRIMARY KEY, value int)");
        for (Node node : nodes) {
            while (!hasTable(session, node)) {
                Thread.sleep(50);
            }
        }
    }

    private static List<String> tables(CqlSession session, Node node) {
        var rows = ask(session, node, "SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'shop'");
        return rows.map(row -> row.getString(0)).all();
    }

    /** The driver's own wait for the nodes to agree can end too soon. */
    private static boolean hasTable(CqlSession session, Node node) {
        try {
            ask(session, node, "DESCRIBE TABLE shop." + TABLE);
            return true;
        } catch (DriverException error) {
            return false;
        }
    }

    private static ResultSet ask(CqlSession session, Node node, String text) {
        return session.execute(SimpleStatement.newInstance(text).setNode(node).setTimeout(Duration.ofMinutes(1)));
    }

    private static void send(CqlSession session, DefaultConsistencyLevel level, int rate, double reads) {
        var read = session.prepare("SELECT value FROM shop." + TABLE + " WHERE key = ?");
        var write = session.prepare("INSERT INTO shop." + TABLE + " (key, value) VALUES (?, ?)");
        Thread input = Events.watchInput();
        var workload = new Workload(rate, 1);
        for (int number = 0; input.isAlive(); number++) {
            int id = number;
            int key = workload.next();
            boolean isRead = Math.random() < reads;
            var statement = isRead ? read.bind(key) : write.bind(key, number);
            Events.print("begin " + id + " all" + (isRead ? " read" : ""));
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
