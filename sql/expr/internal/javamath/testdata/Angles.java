/** Computes the inverse trigonometric and the hyperbolic functions. A question is the name of one, and its arguments. */
public class Angles {
  public static void main(String[] args) throws Exception {
    Lines.answer(q -> {
      double x = Double.parseDouble(q[1]);
      return "" + (q[0].equals("atan2") ? Math.atan2(x, Double.parseDouble(q[2]))
          : Math.class.getMethod(q[0], double.class).invoke(null, x));
    });
  }
}
