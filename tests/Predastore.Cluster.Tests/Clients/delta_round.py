"""delta-rs. Its HTTP client sends no Content-Length with the request that starts a multipart upload."""
import os

from arro3.core import Array, DataType, Table
from deltalake import DeltaTable, QueryBuilder, write_deltalake

URL = f"s3://{os.environ['S3_BUCKET']}/table"
OPTIONS = {"AWS_ENDPOINT_URL": os.environ["S3_ENDPOINT"], "AWS_REGION": os.environ["AWS_DEFAULT_REGION"], "max_retries": "0"}


def append(values: list[bytes]) -> None:
    write_deltalake(URL, Table.from_pydict({"value": Array(values, DataType.binary())}), mode="append", storage_options=OPTIONS)


large = [os.urandom(1000) for _ in range(12_000)]
append(large)
append([b"small"])
table = DeltaTable(URL, storage_options=OPTIONS)
assert table.version() == 1
read = QueryBuilder().register("t", table).execute("select value from t").read_all()["value"].to_pylist()
assert sorted(read) == sorted([*large, b"small"])
