package weir.jars;

import org.apache.flink.runtime.checkpoint.FullyFinishedOperatorState;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.jobgraph.OperatorID;

/** Makes the operators of a savepoint, whose constructors differ between the releases of Flink. */
final class SavedOperators {
    private SavedOperators() {}

    static OperatorState create(OperatorID id, int parallelism, int groups, boolean finished) {
        return finished ? new FullyFinishedOperatorState(null, null, id, parallelism, groups)
            : new OperatorState(null, null, id, parallelism, groups);
    }
}
