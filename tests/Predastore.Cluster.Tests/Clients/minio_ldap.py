"""Signs in with the LDAP provider of MinIO's SDK, and uses the session: minio_ldap.py URL USER PASSWORD BUCKET."""

import io
import sys

from minio import Minio
from minio.credentials import LdapIdentityProvider

url, user, password, bucket = sys.argv[1:]
client = Minio(url.removeprefix("http://"), secure=False, credentials=LdapIdentityProvider(url, user, password))
client.put_object(bucket, "from-sdk", io.BytesIO(b"hello"), 5)
print(client.get_object(bucket, "from-sdk").read().decode())
