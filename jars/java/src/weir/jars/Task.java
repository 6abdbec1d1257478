package weir.jars;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.JobInfoImpl;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.api.common.TaskInfoImpl;
import org.apache.flink.api.common.operators.MailboxExecutor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.io.InputSplit;
import org.apache.flink.runtime.accumulators.AccumulatorRegistry;
import org.apache.flink.runtime.execution.Environment;
import org.apache.flink.runtime.executiongraph.ExecutionAttemptID;
import org.apache.flink.runtime.executiongraph.ExecutionGraphID;
import org.apache.flink.runtime.externalresource.ExternalResourceInfoProvider;
import org.apache.flink.runtime.io.network.api.writer.ResultPartitionWriter;
import org.apache.flink.runtime.io.network.partition.consumer.IndexedInputGate;
import org.apache.flink.runtime.jobgraph.JobType;
import org.apache.flink.runtime.jobgraph.JobVertexID;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.jobgraph.tasks.InputSplitProvider;
import org.apache.flink.runtime.memory.SharedResources;
import org.apache.flink.runtime.scheduler.strategy.ExecutionVertexID;
import org.apache.flink.runtime.state.TaskStateManager;
import org.apache.flink.runtime.taskmanager.TaskManagerRuntimeInfo;
import org.apache.flink.streaming.api.operators.StreamOperator;
import org.apache.flink.streaming.runtime.tasks.StreamTask;
import org.apache.flink.streaming.runtime.tasks.StreamTaskActionExecutor;
import org.apache.flink.streaming.runtime.tasks.mailbox.Mail;
import org.apache.flink.streaming.runtime.tasks.mailbox.TaskMailbox;
import org.apache.flink.streaming.runtime.tasks.mailbox.TaskMailboxImpl;
import org.apache.flink.util.ExceptionUtils;
import org.apache.flink.util.FatalExitExceptionHandler;

/** The StreamTask that Flink's operators demand. It is never invoked: it lends them its mailbox, its timers and an Environment. */
final class Task extends StreamTask<Object, StreamOperator<Object>> {
    /** How long mail that makes more mail may keep a barrier waiting, in nanoseconds. */
    private static final long MAIL_NANOS = 20_000_000;
    /** The key behind isCheckpointingEnabled() in Flink 1. Without it, FlinkKafkaProducer silently gives up its guarantees. */
    private static final String CHECKPOINTING = "checkpointing";
    private static final SharedResources SHARED = new SharedResources();

    private final Mailbox mailbox;
    private final MailboxExecutor mail = getMailboxExecutorFactory().createExecutor(TaskMailbox.MIN_PRIORITY);

    /** Calls wake, on any thread, when there is mail or a failure. */
    private static final class Mailbox extends TaskMailboxImpl {
        final Runnable wake;
        final AtomicReference<Throwable> failure = new AtomicReference<>();

        Mailbox(Runnable wake) {
            this.wake = wake;
        }

        @Override
        public void put(Mail mail) {
            super.put(mail);
            wake.run();
        }

        /** The mail reaches an operator that is waiting for other mail. */
        Void fail(Throwable e) {
            if (failure.compareAndSet(null, e) && getState().isAcceptingMails()) {
                put(new Mail(() -> ExceptionUtils.rethrowException(e), MAX_PRIORITY, "failure"));
            }
            return null;
        }
    }

    /** The calling thread becomes that of the mailbox. splits are those of an InputFormat, for all subtasks. A lookup has no requests. */
    static Task create(Graph graph, TaskInfo info, Bundle bundle, OperatorStates states, Metrics metrics, Runnable wake,
        InputSplit[] splits, Requests requests) throws Exception {
        Mailbox mailbox = new Mailbox(wake);
        JobID job = new JobID(graph.id());
        ExecutionAttemptID attempt = attemptID(info.getIndexOfThisSubtask(), info.getAttemptNumber());
        Map<String, Object> e = new HashMap<>();
        e.put("getExecutionConfig", graph.config());
        e.put("getJobID", job);
        e.put("getJobType", JobType.STREAMING);
        e.put("getJobInfo", new JobInfoImpl(job, graph.name()));
        e.put("getJobVertexId", attempt.getJobVertexId());
        e.put("getExecutionId", attempt);
        e.put("getTaskInfo", info);
        Configuration task = new Configuration(); // without outputs, so that StreamTask makes no network writers
        graph.chains().stream().findFirst()
            .ifPresent(chain -> task.setString(CHECKPOINTING, chain.get(0).config().getString(CHECKPOINTING, "false")));
        e.put("getTaskConfiguration", task);
        Configuration settings = withoutStorage(graph.settings());
        e.put("getJobConfiguration", settings);
        e.put("getTaskManagerInfo", Answers.of(TaskManagerRuntimeInfo.class, Map.of("getConfiguration", settings,
            "getTaskManagerExternalAddress", "localhost", "getTmpDirectories", new String[] {bundle.dir.getParent()},
            "getTmpWorkingDirectory", bundle.dir.getParentFile())));
        e.put("getMetricGroup", metrics.group(graph, attempt, info.getTaskName()));
        e.put("getUserCodeClassLoader", bundle.hooks);
        e.put("getAccumulatorRegistry", new AccumulatorRegistry(job, attempt));
        e.put("getDistributedCacheEntries", bundle.cachedFiles(graph));
        e.put("getExternalResourceInfoProvider", ExternalResourceInfoProvider.NO_EXTERNAL_RESOURCES);
        e.put("getTaskStateManager", Contracts.service(TaskStateManager.class, Map.of(
            "getRestoreCheckpointId", (Answers.Answer) args -> Optional.ofNullable(states).map(s -> s.checkpoint).filter(id -> id != 0),
            "prioritizedOperatorState", (Answers.Answer) args -> states.restored((OperatorID) args[0]))));
        e.put("getIOManager", (Answers.Answer) args -> bundle.spilling());
        e.put("getSharedResources", SHARED);
        addProperty(e, "setMainMailboxExecutor", "getMainMailboxExecutor");
        addProperty(e, "setAsyncOperationsThreadPool", "getAsyncOperationsThreadPool");
        e.put("getAllWriters", new ResultPartitionWriter[0]);
        e.put("getAllInputGates", new IndexedInputGate[0]);
        e.put("getGlobalAggregateManager", requests);
        e.put("getOperatorCoordinatorEventGateway", requests);
        Iterator<InputSplit> own = IntStream.range(0, splits.length)
            .filter(i -> i % info.getNumberOfParallelSubtasks() == info.getIndexOfThisSubtask()).mapToObj(i -> splits[i]).iterator();
        e.put("getInputSplitProvider", (InputSplitProvider) loader -> own.hasNext() ? own.next() : null);
        e.put("failExternally", (Answers.Answer) args -> mailbox.fail((Throwable) args[0]));
        return new Task(Contracts.service(Environment.class, e), mailbox);
    }

    /** StreamTask calls the setter. */
    private static void addProperty(Map<String, Object> answers, String setter, String getter) {
        AtomicReference<Object> value = new AtomicReference<>();
        answers.put(setter, (Answers.Answer) args -> value.getAndSet(args[0]));
        answers.put(getter, (Answers.Answer) args -> value.get());
    }

    static TaskInfo info(Protocol.Place place) {
        return new TaskInfoImpl(place.task(), place.maxParallelism(), place.subtask(), place.parallelism(), place.attempt());
    }

    static ExecutionAttemptID attemptID(int subtask, int attempt) {
        return new ExecutionAttemptID(new ExecutionGraphID(), new ExecutionVertexID(new JobVertexID(), subtask), attempt);
    }

    /** Keeps StreamTask from loading a state backend and a checkpoint storage of Flink. */
    private static Configuration withoutStorage(Configuration settings) {
        Configuration rest = new Configuration(settings);
        settings.keySet().stream().filter(key -> key.matches("state\\..*|execution\\.checkpointing\\.(?!interval$).*"))
            .forEach(rest::removeKey);
        return rest;
    }

    private Task(Environment environment, Mailbox mailbox) throws Exception {
        super(environment, null, FatalExitExceptionHandler.INSTANCE, StreamTaskActionExecutor.IMMEDIATE, mailbox);
        this.mailbox = mailbox;
    }

    /** Runs timers in processing time, the results of asynchronous calls, and the reads of readFile. Reports whether mail is left. */
    boolean runMail() throws Exception {
        if (!mailbox.hasMail()) {
            return false;
        }
        long begun = System.nanoTime();
        for (int n = mailbox.size(); (n > 0 || System.nanoTime() - begun < MAIL_NANOS) && mail.tryYield(); n--) {
            checkFailure();
        }
        return mailbox.hasMail();
    }

    void checkFailure() throws Exception {
        if (mailbox.failure.get() != null) {
            ExceptionUtils.rethrowException(mailbox.failure.get());
        }
    }

    /** Stops the threads of the task. */
    void release() throws Exception {
        cleanUp(null);
    }

    @Override
    protected void init() {}

    @Override
    public void handleAsyncException(String message, Throwable e) {
        mailbox.fail(e);
    }

    /** A source must return after each record, because Weir decides how many it reads. */
    @Override
    public CanEmitBatchOfRecordsChecker getCanEmitBatchOfRecords() {
        return () -> false;
    }
}
