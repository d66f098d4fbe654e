#!/bin/sh
# Runs the LDAP server of a new Samba Active Directory domain in the foreground, as root: samba.sh DIRECTORY LOOPBACK_ADDRESS
# The domain is example.test, and its Administrator has the password Admin-secret1. It writes DIRECTORY/ca.pem.
set -eu
PATH=$PATH:/usr/sbin
mkdir -p "$1/etc"
cd "$1"
openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=dc -addext "subjectAltName=IP:$2" \
  -keyout server.key -out ca.pem 2> openssl.log
: > etc/smb.conf
samba-tool domain provision --configfile etc/smb.conf --targetdir "$PWD" --realm EXAMPLE.TEST --domain EXAMPLE --host-name dc \
  --host-ip "$2" --adminpass Admin-secret1 --dns-backend NONE --option 'vfs objects = dfs_samba4 acl_xattr xattr_tdb' \
  --option "interfaces = $2/8" --option 'bind interfaces only = yes' --option "log file = $PWD/log" > provision.log 2>&1
exec samba --foreground --no-process-group --model single --configfile etc/smb.conf --option 'server services = ldap' \
  --option "pid directory = $PWD" --option "ncalrpc dir = $PWD/rpc" --option 'tls cafile =' \
  --option "tls certfile = $PWD/ca.pem" --option "tls keyfile = $PWD/server.key"
