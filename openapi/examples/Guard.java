import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Runs a command on one machine only, under a lock of baton:
 *
 * <pre>java Guard.java JOB --cron EXPRESSION --timezone ZONE -- COMMAND…</pre>
 *
 * Java 17 on Linux, standard library only. README.md beside it has the settings and the exit codes.
 */
public final class Guard {
    static final String[] ENDPOINTS = setting("BATON_ENDPOINT", "http://127.0.0.1:7420").split(",");
    static final long TTL_MS = Long.parseLong(setting("BATON_TTL_MS", "60000"));
    static final long PATIENCE_MS = Math.min(10_000, TTL_MS / 4); // until the service counts as unavailable
    static final long GRACE_MS = 5_000; // for the command to end, before the lock does
    static final long RELEASE_PATIENCE_MS = 60_000; // long enough for a restart of the cluster
    static final int USAGE = 64, SKIPPED = 75, LOST = 76, NOT_GRANTED = 125, TERMINATED = 143; // exit codes; any other one is the command's

    static HttpClient client;
    static volatile boolean isSignalled;
    static final AtomicInteger TURN = new AtomicInteger(); // which endpoint is asked

    record Lock(String schedule_id, String holder, long token, long ttl_ms, long remaining_ms, Instant acquired_at,
                Instant expires_at, String occurrence, Integer attempt) {
        static Lock parse(String json) {
            String attempt = member(json, "attempt");
            return new Lock(member(json, "schedule_id"), member(json, "holder"), Long.parseLong(member(json, "token")),
                    Long.parseLong(member(json, "ttl_ms")), Long.parseLong(member(json, "remaining_ms")),
                    Instant.parse(member(json, "acquired_at")), Instant.parse(member(json, "expires_at")),
                    member(json, "occurrence"), attempt == null ? null : Integer.valueOf(attempt));
        }
    }

    record Problem(String type, String title, int status, String code, String detail) {
        static Problem parse(String json) {
            return new Problem(member(json, "type"), member(json, "title"), Integer.parseInt(member(json, "status")),
                    member(json, "code"), member(json, "detail"));
        }
    }

    /** What a node answered, and when it was asked. */
    record Answer(int status, String body, long sent) {}

    /**
     * A text or number of the outermost object, null for null. Java's library reads no JSON; where Jackson or Gson is at hand, let
     * that fill the records instead.
     */
    static String member(String json, String name) {
        Matcher found = Pattern.compile("\"" + name + "\"\\s*:\\s*(?:\"((?:[^\"\\\\]|\\\\.)*)\"|([-0-9]+|null))").matcher(json);
        if (!found.find()) {
            throw new IllegalArgumentException("no " + name + " in " + json);
        }
        String text = found.group(1) != null ? found.group(1).replaceAll("\\\\(.)", "$1") : found.group(2);
        return text.equals("null") ? null : text;
    }

    static String setting(String name, String otherwise) {
        String value = System.getenv(name);
        return value == null || value.isEmpty() ? otherwise : value;
    }

    /** An endpoint without a scheme uses https if there is a CA file, and baton's port unless it names another. */
    static String urlOf(String endpoint) {
        String url = endpoint.strip().replaceFirst("/+$", "");
        if (url.contains("://")) {
            return url;
        }
        String scheme = setting("BATON_CA_FILE", null) == null ? "http://" : "https://";
        return scheme + url.replaceFirst("^(\\[.*\\]|[^:/]+)(?=/|$)", "$1:7420");
    }

    /** By a clock that nobody sets and that goes on while the machine sleeps; System.nanoTime() doesn't. */
    static long nowMs() {
        try {
            return (long) (Double.parseDouble(Files.readString(Path.of("/proc/uptime")).split(" ")[0]) * 1000);
        } catch (IOException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /** A client to which the authorities in the file vouch for a node; without a file, those that Java knows. */
    static HttpClient connect(String caFile) throws IOException, GeneralSecurityException {
        var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (caFile != null) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            try (var file = Files.newInputStream(Path.of(caFile))) {
                for (Certificate authority : CertificateFactory.getInstance("X.509").generateCertificates(file)) {
                    store.setCertificateEntry("authority " + store.size(), authority);
                }
            }
            var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            builder.sslContext(context);
        }
        return builder.build();
    }

    /** Asks one node after the other until one decides. All requests here may be repeated. */
    static Answer ask(String method, String path, String key, String body, long patienceMs)
            throws IOException, InterruptedException {
        for (long untilMs = nowMs() + patienceMs;; Thread.sleep(200)) {
            long sent = nowMs();
            String url = urlOf(ENDPOINTS[TURN.get() % ENDPOINTS.length]) + path, why;
            var request = HttpRequest.newBuilder(URI.create(url))
                    .headers("Content-Type", "application/x-www-form-urlencoded", "Accept", "application/json")
                    .method(method, body == null ? HttpRequest.BodyPublishers.noBody() : HttpRequest.BodyPublishers.ofString(body));
            if (key != null) {
                request.header("Idempotency-Key", key);
            }
            String tokenFile = setting("BATON_TOKEN_FILE", null);
            if (tokenFile != null) {
                request.header("Authorization", "Bearer " + Files.readString(Path.of(tokenFile)).strip());
            }
            try {
                var response = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).get(3, TimeUnit.SECONDS);
                if (!Set.of(429, 502, 503, 504).contains(response.statusCode())) {
                    return new Answer(response.statusCode(), response.body(), sent);
                }
                why = response.body();
            } catch (ExecutionException | TimeoutException error) {
                why = url + ": " + error;
            }
            if (nowMs() > untilMs) {
                throw new IOException(why);
            }
            TURN.incrementAndGet();
        }
    }

    /** A lock that is ours, and is renewed as long as the process lives. */
    static final class Held {
        final String path;
        final long token;
        volatile long stopAt; // when the command has to be stopped

        Held(String path, Lock lock, long firstSent, long sent) {
            this.path = path;
            this.token = lock.token;
            count(lock, firstSent, sent);
            Thread keeper = new Thread(() -> keep(firstSent));
            keeper.setDaemon(true);
            keeper.start();
        }

        /** Counts from before the request, less 0.1 % for clock drift and 2 ms for rounding. */
        void count(Lock lock, long firstSent, long sent) {
            stopAt = Math.min(firstSent + lock.ttl_ms * 999 / 1000, sent + lock.remaining_ms * 999 / 1000) - 2 - GRACE_MS;
        }

        /** Renews a third of the TTL after the last request began, since stopAt counts from there too. */
        void keep(long firstSent) {
            while (true) {
                try {
                    Thread.sleep(Math.max(0, firstSent + TTL_MS / 3 - nowMs()));
                    firstSent = nowMs();
                    Answer answer = ask("POST", path + "/renew", null, "token=" + token, TTL_MS);
                    if (answer.status == 200) {
                        count(Lock.parse(answer.body), firstSent, answer.sent);
                    } else if (answer.status == 409) { // revoked, or over
                        stopAt = 0;
                    }
                } catch (IOException | InterruptedException | IllegalArgumentException unavailable) {
                    // until it is time to stop
                }
            }
        }

        /** A node records the result even after the lock has expired, and then responds with 409. */
        void release(String result, long patienceMs) throws InterruptedException {
            try {
                Answer answer = ask("DELETE", path + "?token=" + token + "&" + result, null, null, patienceMs);
                if (answer.status != 200 && answer.status != 409) {
                    throw new IOException("status " + answer.status + " " + answer.body);
                }
            } catch (IOException error) {
                System.err.println("the result is not reported: " + error.getMessage());
            }
        }
    }

    /** Tells the command and all that it started to end. */
    static void end(Process process, boolean byForce) {
        List<ProcessHandle> all = Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
        all.forEach(byForce ? ProcessHandle::destroyForcibly : ProcessHandle::destroy);
    }

    /** The exit code of the command, or null when it had to be stopped. */
    static Integer run(List<String> command, Held held) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        builder.environment().put("BATON_TOKEN", "" + held.token); // let what it writes to refuse a smaller one
        // The hook comes before the start, so that no signal leaves the command unguarded.
        CompletableFuture<Process> started = new CompletableFuture<>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> { // SIGHUP, SIGINT and SIGTERM
            isSignalled = true;
            started.thenAccept(running -> end(running, false));
            try {
                new CountDownLatch(1).await(PATIENCE_MS + GRACE_MS, TimeUnit.MILLISECONDS); // main() halts before
            } catch (InterruptedException over) {
                // then it is
            }
        }));
        Process process = builder.start();
        started.complete(process);
        while (!process.waitFor(100, TimeUnit.MILLISECONDS)) {
            if (nowMs() >= held.stopAt) {
                end(process, false);
                if (!process.waitFor(GRACE_MS / 2, TimeUnit.MILLISECONDS)) {
                    end(process, true);
                }
                return null;
            }
        }
        return process.exitValue();
    }

    static String form(Map<String, String> fields) {
        return fields.entrySet().stream()
                .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), StandardCharsets.UTF_8))
                .collect(Collectors.joining("&"));
    }

    /** The result of a command that this program has stopped. */
    static String stopped(String reason, String cause) {
        return form(Map.of("outcome", "failed", "reason", reason, "message", "Guard.java stopped the job: " + cause));
    }

    static boolean isErrorOutputATerminal() throws IOException {
        return Files.readSymbolicLink(Path.of("/proc/self/fd/2")).toString().matches("/dev/(pts/|tty|console).*");
    }

    /** `firing` has the form fields that say which firing this is: a timetable, an occurrence or both. */
    static int guard(String schedule, Map<String, String> firing, List<String> command) throws InterruptedException, IOException {
        Map<String, String> wanted = new HashMap<>(firing);
        wanted.put("holder", setting("BATON_HOLDER", Files.readString(Path.of("/proc/sys/kernel/hostname")).strip()));
        wanted.put("ttl", TTL_MS + "ms");
        String path = "/locks/" + schedule;
        long firstSent;
        Answer answer;
        try {
            client = connect(setting("BATON_CA_FILE", null));
            firstSent = nowMs();
            answer = ask("POST", path, UUID.randomUUID().toString(), form(wanted), PATIENCE_MS);
            if (answer.status / 100 == 4 && answer.status != 409) {
                String why = answer.body.contains("\"detail\"") ? member(answer.body, "detail") : answer.body;
                System.err.println("schedule " + schedule + " skipped — request refused: status " + answer.status + ": " + why);
                return NOT_GRANTED;
            }
            if (answer.status != 201 && answer.status != 409) {
                throw new IOException("status " + answer.status + " " + answer.body);
            }
        } catch (IOException | GeneralSecurityException why) {
            System.err.println("schedule " + schedule + " skipped — lock service unavailable: " + why.getMessage());
            return NOT_GRANTED;
        }
        if (answer.status == 409) {
            Problem problem = Problem.parse(answer.body);
            boolean isHeld = problem.code.equals("lock_held"); // "schedule … skipped — lock held by peer …"
            if (isErrorOutputATerminal()) { // cron would mail this from every other host
                System.err.println(isHeld ? problem.detail : "schedule " + schedule + " skipped — " + problem.detail);
            }
            return SKIPPED;
        }
        Held held = new Held(path, Lock.parse(answer.body), firstSent, answer.sent);
        Integer code;
        try {
            code = run(command, held);
        } catch (IOException error) {
            System.err.println(error.getMessage());
            held.release("outcome=abandoned", RELEASE_PATIENCE_MS);
            return 127;
        }
        if (code == null) {
            System.err.println("schedule " + schedule + ": the lock is lost, and the command was stopped");
            // Without this report, the expiry counts as a failure too.
            held.release(stopped("interrupted", "the lock is lost"), PATIENCE_MS);
            return LOST;
        }
        if (isSignalled) {
            code = code == 0 ? TERMINATED : code; // it was cut off
            held.release(stopped("interrupted", "a signal arrived") + "&exit_code=" + code, RELEASE_PATIENCE_MS);
            return code;
        }
        held.release("exit_code=" + code, RELEASE_PATIENCE_MS);
        return code;
    }

    static void failUsage() {
        System.err.println("usage: Guard JOB --cron EXPRESSION --timezone ZONE -- COMMAND...");
        System.err.println("With BATON_OCCURRENCE, the two options may be left out. A job's name has letters, digits and . _ : @ ~ -");
        System.exit(USAGE);
    }

    public static void main(String[] arguments) throws Exception {
        List<String> words = List.of(arguments);
        int dashes = words.indexOf("--");
        if (dashes % 2 != 1 || dashes == words.size() - 1 || !words.get(0).matches("[A-Za-z0-9][A-Za-z0-9._:@~-]*")) {
            failUsage();
        }
        Map<String, String> firing = new HashMap<>();
        for (int i = 1; i < dashes; i += 2) {
            String value = words.get(i + 1);
            switch (words.get(i)) {
                // With DST=cron, baton expects the firings that cron starts when the clocks change.
                case "--cron" -> firing.put("cron", value.matches(".*[@=].*") ? value : "DST=cron " + value);
                case "--timezone" -> firing.put("timezone", value);
                default -> failUsage();
            }
        }
        String occurrence = setting("BATON_OCCURRENCE", null);
        if (occurrence != null) {
            firing.put("occurrence", occurrence);
        }
        if (firing.isEmpty() || firing.containsKey("cron") != firing.containsKey("timezone")) {
            failUsage();
        }
        int code = guard(words.get(0), firing, words.subList(dashes + 1, words.size()));
        Runtime.getRuntime().halt(code); // also when a signal already asked for the end
    }
}
