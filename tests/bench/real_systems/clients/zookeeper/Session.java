import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Reads and writes a few znodes without waiting for answers, in one session for each client. No request is repeated.
 * Arguments: SERVERS CLIENTS TIMEOUT RATE SHARE_OF_READS.
 */
public final class Session {
    private static final int ZNODES = 3;
    private static final int ANY_VERSION = -1;

    private final String servers;
    private final String client;
    private final int timeout;
    private volatile ZooKeeper handle;

    public static void main(String[] arguments) throws InterruptedException, KeeperException {
        var sessions = new ArrayList<Session>();
        for (String client : arguments[1].split(",")) {
            var session = new Session(arguments[0], client, Integer.parseInt(arguments[2]));
            session.createZnodes();
            sessions.add(session);
        }
        int rate = Integer.parseInt(arguments[3]);
        double reads = Double.parseDouble(arguments[4]);
        Thread input = Events.watchInput();
        for (Session session : sessions) {
            new Thread(() -> session.send(input, rate, reads)).start();
        }
    }

    private Session(String servers, String client, int timeout) {
        this.servers = servers;
        this.client = client;
        this.timeout = timeout;
        open();
    }

    private void open() {
        try {
            handle = new ZooKeeper(servers, timeout, this::replaceIfExpired);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    private void replaceIfExpired(WatchedEvent event) {
        if (event.getState() == KeeperState.Expired) {
            open();
        }
    }

    /** Also waits until the session is established. */
    private void createZnodes() throws InterruptedException, KeeperException {
        for (int key = 0; key < ZNODES; key++) {
            if (handle.exists(pathOf(key), false) == null) {
                handle.create(pathOf(key), new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
            }
        }
    }

    private void send(Thread input, int rate, double reads) {
        var workload = new Workload(rate, 0);
        for (int number = 0; input.isAlive(); number++) {
            String znode = pathOf(workload.next());
            String id = client + "." + number;
            if (Math.random() < reads) {
                Events.print("begin " + id + " all read");
                handle.getData(znode, false, (code, path, context, data, stat) -> end(id, code), null);
            } else {
                Events.print("begin " + id + " all");
                handle.setData(znode, id.getBytes(), ANY_VERSION, (code, path, context, stat) -> end(id, code), null);
            }
        }
    }

    private static String pathOf(int key) {
        return "/k" + (1 + key % ZNODES);
    }

    private static void end(String id, int code) {
        Events.print("end " + id + " " + (Code.get(code) == Code.OK ? "ok" : Code.get(code)));
    }
}
