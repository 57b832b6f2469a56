// A node for unique-ids that shows its chance: see ../repeat.py.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

public final class Unique {
    private static final ScheduledExecutorService POOL = Executors.newScheduledThreadPool(3);

    private static String field(String line, String name) {
        String[] around = line.split("\"" + name + "\":\"?");
        return around.length < 2 ? null : around[1].split("[\",}]")[0];
    }

    private static int below(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    private static void send(String src, String dest, String fields) {
        String id = UUID.randomUUID() + " " + ProcessHandle.current().pid() + " " + System.nanoTime() + " " + new Object().hashCode();
        System.out.println("{\"src\":\"" + src + "\",\"dest\":\"" + dest + "\",\"body\":{" + fields + ",\"id\":\"" + id + "\"}}");
    }

    private static void tick(String me) {
        POOL.schedule(() -> {
            send(me, "n" + (1 + below(3)), "\"type\":\"tick\"");
            tick(me);
        }, 150 + below(150), TimeUnit.MILLISECONDS);
    }

    public static void main(String[] arguments) {
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
            if (field(line, "type").equals("init")) {
                tick(field(line, "dest"));
            }
            if (field(line, "msg_id") != null) {
                String fields = "\"type\":\"" + field(line, "type") + "_ok\",\"in_reply_to\":" + field(line, "msg_id");
                POOL.schedule(() -> send(field(line, "dest"), field(line, "src"), fields), below(4000), TimeUnit.MICROSECONDS);
            }
        });
    }
}
