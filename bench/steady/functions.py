"""The Python function of the scene kinds."""

from pyflink.table.udf import udf

lowered = udf(lambda text: text.lower(), result_type="STRING")
