import org.apache.flink.streaming.api.scala._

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
