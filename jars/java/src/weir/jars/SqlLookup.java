package weir.jars;

import java.io.File;
import java.io.IOException;
import java.io.Serializable;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.TaskInfo;
import org.apache.flink.core.io.InputSplit;
import org.apache.flink.core.memory.DataInputDeserializer;
import org.apache.flink.core.memory.DataOutputSerializer;
import org.apache.flink.metrics.groups.UnregisteredMetricsGroup;
import org.apache.flink.runtime.externalresource.ExternalResourceInfoProvider;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.streaming.api.operators.StreamingRuntimeContext;
import org.apache.flink.table.api.config.ExecutionConfigOptions;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.functions.AsyncLookupFunction;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.LookupFunction;
import org.apache.flink.table.functions.UserDefinedFunction;
import org.apache.flink.table.types.logical.LogicalType;
import org.apache.flink.types.RowKind;
import org.apache.flink.util.IOUtils;
import org.apache.flink.util.InstantiationUtil;

/** Calls the lookup function of a connector for one subtask of a lookup join: see lookup.go. */
final class SqlLookup implements Session {
    /** Is a file of the Bundle, so its names must not change. keys are fields of row. */
    record Spec(UserDefinedFunction function, LogicalType row, int[] keys) implements Serializable {}

    private final Wire wire;
    private final Bundle bundle;
    private final DataOutputSerializer row = Wire.buffer();
    private Spec spec;
    private List<LogicalType> types;
    private Task task;
    private Duration timeout;

    SqlLookup(Wire wire, Bundle bundle) {
        this.wire = wire;
        this.bundle = bundle;
    }

    static String file(int query, int number) {
        return "lookup-" + query + "-" + number;
    }

    @Override
    public void handle(int op, DataInputDeserializer in) throws Exception {
        if (spec == null) {
            open(Protocol.LookupRequest.read(in));
        }
        DataOutputSerializer out = Wire.buffer();
        List<CompletableFuture<Collection<RowData>>> pending = new ArrayList<>();
        while (in.available() > 0) {
            RowData key = readKey(in);
            if (spec.function instanceof AsyncLookupFunction function) {
                pending.add(key == null ? CompletableFuture.completedFuture(null) : function.asyncLookup(key));
            } else { // it may reuse its rows
                write(key == null ? null : ((LookupFunction) spec.function).lookup(key), out);
            }
        }
        for (var rows : pending) {
            write(rows.get(timeout.toMillis(), TimeUnit.MILLISECONDS), out);
        }
        wire.done(out);
    }

    private void open(Protocol.LookupRequest request) throws Exception {
        Graph graph = bundle.graph();
        Main.initializeFileSystems(graph.settings());
        File file = new File(bundle.dir, file(request.query(), request.number()));
        spec = InstantiationUtil.deserializeObject(Files.readAllBytes(file.toPath()), bundle.loader);
        types = spec.row.getChildren();
        timeout = graph.settings().get(ExecutionConfigOptions.TABLE_EXEC_ASYNC_LOOKUP_TIMEOUT);
        TaskInfo info = Task.info(request.place());
        task = Task.create(graph, info, bundle, null, new Metrics(), () -> {}, new InputSplit[0], null);
        spec.function.open(new FunctionContext(new StreamingRuntimeContext(task.getEnvironment(), new HashMap<>(),
            UnregisteredMetricsGroup.createOperatorMetricGroup(), new OperatorID(), null, null,
            ExternalResourceInfoProvider.NO_EXTERNAL_RESOURCES)));
    }

    /** Returns null for a key that equals none: it has a null, or a value that does not fit into its column. */
    private RowData readKey(DataInputDeserializer in) throws IOException {
        in.readBoolean();
        byte[] bytes = Wire.readBytes(in);
        DataInputDeserializer columns = new DataInputDeserializer(bytes);
        GenericRowData key = new GenericRowData(spec.keys.length);
        row.clear();
        row.writeByte(columns.readByte());
        for (int i = 0; i < spec.keys.length; i++) {
            key.setField(i, SqlRows.readColumn(types.get(spec.keys[i]), columns));
            if (key.isNullAt(i)) {
                return null;
            }
            SqlRows.writeColumn(types.get(spec.keys[i]), key.getField(i), row);
        }
        return Arrays.equals(bytes, row.getCopyOfBuffer()) ? key : null;
    }

    /** found may be null. */
    private void write(Collection<RowData> found, DataOutputSerializer out) throws IOException {
        out.writeInt(found == null ? 0 : found.size());
        for (RowData values : found == null ? List.<RowData>of() : found) {
            row.clear();
            row.writeByte(RowKind.INSERT.toByteValue());
            for (int i = 0; i < types.size(); i++) {
                SqlRows.writeColumn(types.get(i), SqlRows.getter(types.get(i), i).getFieldOrNull(values), row);
            }
            out.writeInt(1 + Integer.BYTES + row.length());
            out.writeBoolean(false);
            Wire.writeBytes(out, row);
        }
    }

    @Override
    public void close() throws Exception {
        if (task != null) {
            IOUtils.closeAll(spec.function::close, task::release);
        }
    }
}
