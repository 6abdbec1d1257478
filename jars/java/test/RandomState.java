import java.io.Serializable;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.apache.flink.api.common.functions.RuntimeContext;
import org.apache.flink.api.common.state.AggregatingStateDescriptor;
import org.apache.flink.api.common.state.AppendingState;
import org.apache.flink.api.common.state.ListState;
import org.apache.flink.api.common.state.ListStateDescriptor;
import org.apache.flink.api.common.state.MapState;
import org.apache.flink.api.common.state.MapStateDescriptor;
import org.apache.flink.api.common.state.ReducingStateDescriptor;
import org.apache.flink.api.common.state.State;
import org.apache.flink.api.common.state.StateDescriptor;
import org.apache.flink.api.common.state.StateTtlConfig;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;

/** One keyed state of a generated program, and the random operations on it. It is declared at its first use. */
@SuppressWarnings({"unchecked", "rawtypes"})
class RandomState implements Serializable {
    /** What a program may rely on. One that changes its backend is PORTABLE. */
    enum Behaviour { HEAP, ROCKSDB, PORTABLE }

    private final StateDescriptor descriptor;
    private final Behaviour behaviour;
    private final RandomType keys;
    private final RandomType values;
    /** How many keys a map has at most, and about how many operations pass before the state is cleared. */
    private final int range;
    private transient State state;

    RandomState(String name, Random random, Behaviour behaviour) {
        RandomType type = RandomType.ofValues(random);
        this.behaviour = behaviour;
        keys = RandomType.ofKeys(random);
        values = type;
        range = random.nextBoolean() ? 8 : 1000;
        descriptor = switch (random.nextInt(7)) {
            case 0 -> new ValueStateDescriptor<>(name, type.info());
            case 1 -> new ReducingStateDescriptor<>(name, (a, b) -> type.of(RandomType.digest(a) / 2 + RandomType.digest(b)), type.info());
            case 2 -> new AggregatingStateDescriptor<>(name, new Stateful.Sum(), long[].class);
            case 3, 4 -> new ListStateDescriptor<>(name, type.info());
            default -> new MapStateDescriptor<>(name, keys.info(), type.info());
        };
        if (random.nextInt(3) == 0) { // nothing expires, unless a timestamp is lost
            descriptor.enableTimeToLive(StateTtlConfig.newBuilder(Duration.ofDays(1)).setUpdateType(random.nextBoolean()
                ? StateTtlConfig.UpdateType.OnReadAndWrite : StateTtlConfig.UpdateType.OnCreateAndWrite).build());
        }
    }

    private State open(RuntimeContext context) {
        state = state != null ? state : switch (descriptor.getType()) {
            case VALUE -> context.getState((ValueStateDescriptor) descriptor);
            case LIST -> context.getListState((ListStateDescriptor) descriptor);
            case MAP -> context.getMapState((MapStateDescriptor) descriptor);
            case REDUCING -> context.getReducingState((ReducingStateDescriptor) descriptor);
            default -> context.getAggregatingState((AggregatingStateDescriptor) descriptor);
        };
        return state;
    }

    /** Returns a digest of the whole state of the current key. */
    long read(RuntimeContext context) throws Exception {
        long digest = 0;
        if (open(context) instanceof MapState<?, ?> map) {
            for (Map.Entry<?, ?> e : map.entries()) {
                digest *= behaviour == Behaviour.ROCKSDB ? 31 : 1;
                digest += (RandomType.digest(e.getKey()) + 1) * (RandomType.digest(e.getValue()) + 1);
            }
        } else if (state instanceof ListState<?> list) {
            for (Object element : list.get()) {
                digest = 31 * digest + RandomType.digest(element) + 1;
            }
        } else {
            digest = RandomType.digest(state instanceof ValueState value ? value.value() : ((AppendingState) state).get());
        }
        return digest;
    }

    /** Returns a digest of what the operation has read. */
    long operate(RuntimeContext context, SplittableRandom random) throws Exception {
        open(context);
        long n = random.nextInt(10_000);
        Object value = values.of(n), seen = null;
        int choice = random.nextInt(20);
        if (random.nextInt(range) == 0) {
            state.clear();
        } else if (random.nextInt(4 + range / 20) == 0) {
            return read(context);
        } else if (state instanceof MapState map) {
            seen = operate(map, choice, random.nextInt(range), value);
        } else if (state instanceof ListState list && choice < 3) {
            List<Object> many = LongStream.range(n, n + n % 20).mapToObj(values::of).toList();
            if (random.nextInt(range) < 4) {
                list.update(many);
            } else {
                list.addAll(many);
            }
        } else if (state instanceof AppendingState appending) {
            appending.add(descriptor.getType() == StateDescriptor.Type.AGGREGATING ? n : value);
        } else if (choice < 10) {
            seen = ((ValueState) state).value();
        } else {
            ((ValueState) state).update(choice == 10 && !descriptor.getTtlConfig().isEnabled() ? null : value);
        }
        long digest = RandomType.digest(seen);
        if (behaviour != Behaviour.PORTABLE && n % 5 == 0) { // this changes the state only on the heap
            RandomType.modify(value);
            RandomType.modify(seen);
        }
        return digest;
    }

    private Object operate(MapState<Object, Object> map, int choice, int key, Object value) throws Exception {
        switch (choice) {
            case 0, 1 -> {
                return map.get(keys.of(key));
            }
            case 2 -> {
                return map.contains(keys.of(key)) + " " + map.isEmpty();
            }
            case 3, 4 -> map.remove(keys.of(key));
            case 5 -> map.put(keys.of(key), descriptor.getTtlConfig().isEnabled() ? value : null);
            case 6, 7 -> {
                for (int i = key; i < key + range / 40; i++) {
                    map.putAll(Map.of(keys.of(i), values.of(i)));
                }
            }
            case 8 -> {
                if (key % 4 == 0) {
                    sweep(map, key);
                }
            }
            default -> map.put(keys.of(key), value);
        }
        return null;
    }

    private void sweep(MapState<Object, Object> map, int key) throws Exception {
        for (Iterator<Map.Entry<Object, Object>> entries = map.iterator(); entries.hasNext();) {
            long lot = (RandomType.digest(entries.next().getKey()) + key) % 11;
            if (lot < 3) {
                entries.remove();
            } else if (lot == 3 && behaviour == Behaviour.ROCKSDB) {
                map.put(keys.of(key), values.of(key));
            }
        }
    }
}
