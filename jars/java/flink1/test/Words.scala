import org.apache.flink.streaming.api.scala._
import org.apache.flink.table.api._
import org.apache.flink.table.api.bridge.scala._

case class Word(text: String, places: List[Int])

/** Uses Flink's Scala API, and leaves that and Scala to the SDK. */
object Words {
  // Workers run this too, when a function first uses the object.
  private val env = StreamExecutionEnvironment.getExecutionEnvironment

  private def word(text: String, place: Int) = Word(text, List(place))

  def main(args: Array[String]): Unit = {
    env.fromCollection("a b a".split(" ").zipWithIndex).map(w => word(w._1, w._2)).keyBy(_.text)
      .reduce((a, b) => a.copy(places = a.places ++ b.places)).printToErr()
    env.execute()
  }
}

case class Sale(product: String, cents: Long)

/** Converts between tables and Scala's streams. */
object Sales {
  def main(args: Array[String]): Unit = {
    val env = StreamExecutionEnvironment.getExecutionEnvironment
    val tables = StreamTableEnvironment.create(env)
    val sales = env.fromElements(Sale("tea", 2), Sale("rum", 9), Sale("tea", 3))
    tables.createTemporaryView("sales", sales)
    tables.toDataStream(tables.sqlQuery("SELECT * FROM sales WHERE cents > 2"), classOf[Sale]).print("class")
    if (args.contains("retract")) {
      sales.toTable(tables, $"product", $"cents").groupBy($"product").select($"product", $"cents".sum.as("cents"))
        .toRetractStream[Sale].filter(!_._1).print("retract")
    }
    tables.from("sales").select($"cents" + 1, $"product").toDataStream.print("rows")
    tables.sqlQuery("SELECT COUNT(*) FROM sales").toChangelogStream.print("changes")
    tables.executeSql("CREATE TABLE sink (cents BIGINT) WITH ('connector' = 'print')")
    tables.createStatementSet().addInsertSql("INSERT INTO sink SELECT cents FROM sales").attachAsDataStream()
    env.execute()
  }
}
