import java.io.IOException;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.LocksApi;
import org.openapitools.client.api.MonitoringApi;
import org.openapitools.client.api.StatusApi;
import org.openapitools.client.model.AcquireRequest;
import org.openapitools.client.model.AcquireTimetable;
import org.openapitools.client.model.Grant;
import org.openapitools.client.model.HealthServing;
import org.openapitools.client.model.Job;
import org.openapitools.client.model.JobList;
import org.openapitools.client.model.ListedLock;
import org.openapitools.client.model.Lock;
import org.openapitools.client.model.Problem;
import org.openapitools.client.model.RenewRequest;
import org.openapitools.client.model.Run;
import org.openapitools.client.model.StatusEntry;

/** The scenario of ../scenario.py through OpenAPI Generator's Java client: java Scenario BASE_URL */
public final class Scenario {
    private Scenario() {}

    public static void main(String[] arguments) throws ApiException, IOException {
        ApiClient client = new ApiClient();
        client.updateBaseUri(arguments[0]);
        holdLock(client);
        acquireFiring(client);
        readState(client);
    }

    private static void holdLock(ApiClient client) throws ApiException, IOException {
        LocksApi locks = new LocksApi(client);
        Grant grant = locks.acquireLock("backup", new AcquireRequest().holder("a").ttlMs(60_000L), null);
        long token = grant.getToken();
        System.out.println("acquired " + grant.getHolder() + " " + token);

        try {
            locks.acquireLock("backup", new AcquireRequest().holder("b").ttlMs(60_000L), null);
        } catch (ApiException refusal) {
            if (refusal.getCode() != 409) {
                throw refusal;
            }
            Problem problem = client.getObjectMapper().readValue(refusal.getResponseBody(), Problem.class);
            System.out.println("refused " + problem.getCode() + " " + problem.getHolder());
        }

        Lock renewed = locks.renewLock("backup", new RenewRequest().token(token).ttlMs(120_000L));
        System.out.println("renewed " + renewed.getToken() + " " + renewed.getTtlMs());

        ListedLock held = locks.getLock("backup", null).getHolders().get(0);
        System.out.println("read " + held.getHolder() + " " + held.getToken());

        Run run = locks.releaseLock("backup", token, null, 3L, null, null);
        System.out.println("released " + run.getOutcome() + " " + run.getExitCode());
    }

    private static void acquireFiring(ApiClient client) throws ApiException {
        AcquireRequest request = new AcquireRequest()
                .holder("a")
                .ttlMs(600_000L)
                .occurrence("@firing")
                .timetable(new AcquireTimetable().cron("0 0 * * *"));
        Grant firing = new LocksApi(client).acquireLock("report", request, null);
        System.out.println("firing " + firing.getOccurrence() + " " + firing.getTimetable().getStatus());
    }

    private static void readState(ApiClient client) throws ApiException {
        HealthServing health = new MonitoringApi(client).getHealth();
        System.out.println("health " + health.getStatus() + " " + health.getRole() + " " + health.getNode());

        JobList status = new StatusApi(client).listJobs(null, null, null, null, null, null, null, null, null);
        for (Job job : status.getJobs()) {
            long everyMs = Objects.requireNonNullElse(job.getEveryMs(), 0L);
            System.out.println("job " + job.getId() + " " + job.getState() + " " + everyMs);
        }
        for (StatusEntry problem : status.getProblems()) {
            System.out.println("problem " + problem.getKind() + " " + problem.getName() + " " + problem.getCode());
        }

        for (ListedLock lock : new LocksApi(client).listLocks(null, null, null, null, null).getLocks()) {
            System.out.println("lock " + lock.getScheduleId() + " " + lock.getHolder() + " " + lock.getToken());
        }
    }
}
