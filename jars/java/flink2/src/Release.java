package weir.jars;

import java.util.Map;
import org.apache.flink.api.common.typeutils.TypeSerializerSnapshot;
import org.apache.flink.runtime.event.WatermarkEvent;
import org.apache.flink.runtime.state.CheckpointableKeyedStateBackend;
import org.apache.flink.runtime.state.ttl.TtlAwareSerializerSnapshotWrapper;
import org.apache.flink.streaming.api.graph.StreamGraph;
import org.apache.flink.streaming.api.graph.StreamNode;
import org.apache.flink.streaming.api.operators.Output;
import org.apache.flink.streaming.runtime.io.PushingAsyncDataInput;
import org.apache.flink.streaming.runtime.operators.asyncprocessing.AsyncKeyOrderedProcessing;
import org.apache.flink.streaming.runtime.streamrecord.StreamRecord;

/** What is particular to Flink 2.3. */
final class Release {
    static final String NAME = "2.3";
    /** The package of its shaded Guava. */
    static final String GUAVA = "guava33";

    private static final String GENERALIZED = "the watermarks of the DataStream API V2";

    interface OperatorOutput extends Output<StreamRecord<Object>> {
        @Override
        default void emitWatermark(WatermarkEvent event) {
            throw Refusal.unsupported(GENERALIZED);
        }
    }

    interface SourceOutput extends PushingAsyncDataInput.DataOutput<Object> {
        @Override
        default void emitWatermark(WatermarkEvent event) {
            throw Refusal.unsupported(GENERALIZED);
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    interface Backend extends CheckpointableKeyedStateBackend {
        @Override
        default void setCurrentKeyAndKeyGroup(Object key, int group) {
            setCurrentKey(key);
        }

        @Override
        default String getBackendTypeIdentifier() {
            return "weir";
        }
    }

    private Release() {}

    /** Flink 2 has no DataSet API to intercept. */
    static void install(Client client) {}

    /** Reports whether values of an old type can be migrated if their TTL is switched on or off. */
    @SuppressWarnings({"unchecked", "rawtypes"})
    static boolean migratesTtl(TypeSerializerSnapshot old, TypeSerializerSnapshot now) {
        TypeSerializerSnapshot before = new TtlAwareSerializerSnapshotWrapper(old).getTtlAwareSerializerSnapshot();
        return new TtlAwareSerializerSnapshotWrapper(now).getTtlAwareSerializerSnapshot().resolveSchemaCompatibility(before)
            .isCompatibleAfterMigration();
    }

    static void check(StreamGraph graph, Support support, ClassLoader loader) {
        for (StreamNode node : graph.getStreamNodes()) {
            if (AsyncKeyOrderedProcessing.class.isAssignableFrom(node.getOperatorFactory().getStreamOperatorClass(loader))) {
                support.add("enableAsyncState, in \"" + node.getOperatorName() + "\"");
            }
        }
    }

    /** Flink 2 has all settings in the configuration. */
    static void moveSettings(StreamGraph graph, Map<String, String> settings) {}
}
