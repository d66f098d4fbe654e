#!/bin/sh
# Runs Debian's slapd on 127.0.0.1 in the foreground: slapd.sh DIRECTORY LDAP_PORT LDAPS_PORT
# A new DIRECTORY gets the users alice, bob, carol and dave, with the password NAME-secret. It also gets ca.pem, and minio.env
# with MinIO's variables for the plain port.
set -eu

# scripts/clients.sh only unpacks the package, because installing it would start a service.
root=${PREDASTORE_CLIENTS:-$HOME/.cache/predastore/clients}/debian/slapd
[ -x "$root/usr/sbin/slapd" ] || root=
PATH=$root/usr/sbin:$PATH
LD_LIBRARY_PATH=$root/usr/lib/$(uname -m)-linux-gnu
export LD_LIBRARY_PATH
mkdir -p "$1"
cd "$1"
suffix=dc=example,dc=org

entries() {
  printf 'dn: %s\nobjectClass: domain\ndc: example\n\n' $suffix
  for unit in people groups; do
    printf 'dn: ou=%s,%s\nobjectClass: organizationalUnit\nou: %s\n\n' $unit $suffix $unit
  done
  printf 'dn: cn=lookup,%s\nobjectClass: person\ncn: lookup\nsn: lookup\nuserPassword: lookup-secret\n\n' $suffix
  for user in alice bob carol dave; do
    printf '%s\n' "dn: uid=$user,ou=people,$suffix" 'objectClass: inetOrgPerson' "uid: $user" "cn: $user" 'sn: Example' \
      "mail: $user@example.org" "userPassword: $user-secret" ''
  done
  group developers alice bob
  group admins carol
}

group() {
  printf 'dn: cn=%s,ou=groups,%s\nobjectClass: groupOfNames\ncn: %s\n' "$1" $suffix "$1"
  shift
  printf "member: uid=%s,ou=people,$suffix\n" "$@"
  echo
}

certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 "$@" 2> openssl.log
}

if [ ! -d data ]; then
  certificate -subj '/CN=Test directory CA' -keyout ca.key -out ca.pem
  certificate -subj /CN=directory -CA ca.pem -CAkey ca.key -keyout server.key -out server.pem \
    -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE
  # Like Active Directory, it accepts a bind with an empty password. The account cn=lookup gets at most three results.
  cat > slapd.conf << END
include $root/etc/ldap/schema/core.schema
include $root/etc/ldap/schema/cosine.schema
include $root/etc/ldap/schema/inetorgperson.schema
include $root/etc/ldap/schema/nis.schema
modulepath $root/usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
allow bind_anon_dn
TLSCertificateFile $PWD/server.pem
TLSCertificateKeyFile $PWD/server.key
database mdb
dbnosync
suffix $suffix
rootdn cn=admin,$suffix
rootpw admin-secret
directory $PWD/data
limits dn.exact=cn=lookup,$suffix size=3
overlay ppolicy
END
  mkdir data
  entries | slapd -T add -q -f slapd.conf
fi

printf 'MINIO_IDENTITY_LDAP_%s\n' "SERVER_ADDR=127.0.0.1:$2" SERVER_INSECURE=on "LOOKUP_BIND_DN=cn=admin,$suffix" \
  LOOKUP_BIND_PASSWORD=admin-secret "USER_DN_SEARCH_BASE_DN=ou=people,$suffix" "USER_DN_SEARCH_FILTER='(uid=%s)'" \
  "GROUP_SEARCH_BASE_DN=ou=groups,$suffix" "GROUP_SEARCH_FILTER='(member=%d)'" > minio.env

exec slapd -d 0 -f slapd.conf -h "ldap://127.0.0.1:$2 ldaps://127.0.0.1:$3"
