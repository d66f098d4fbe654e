# An image with Debian's tools. "scripts/package.sh image" makes a smaller one without Docker.
#   scripts/package.sh tarball out && docker build -f deploy/Dockerfile -t predastore out
# With Podman, use "podman build --format docker", because its default format drops the health check.
# If "out" has several archives, name one with --build-arg ARCHIVE=FILE. With --target root, the image runs as root.
FROM debian:13-slim AS program
ARG ARCHIVE=predastore-*-linux-*.tar.gz
ADD $ARCHIVE /program/
RUN set -- /program/* && if [ $# != 1 ]; then echo 'Name one archive with --build-arg ARCHIVE=FILE' >&2; exit 1; fi && mv "$1" /predastore

FROM debian:13-slim AS root
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates curl jq libldap2 libnuma1 libssl3t64 libstdc++6 tzdata \
  && rm -rf /var/lib/apt/lists/* \
  && useradd --uid 10001 --home-dir /var/lib/predastore --shell /usr/sbin/nologin predastore \
  && install -d -o predastore -g predastore /etc/predastore /var/lib/predastore \
  && install -d -m 0777 /data
COPY --from=program /predastore /usr/lib/predastore
RUN install /usr/lib/predastore/image/* /usr/bin/ && ln -s ../lib/predastore/s3d /usr/bin/s3d && ln -s docker-entrypoint.sh /usr/bin/minio
ENV ENCRYPTION_KEY_FILE=/etc/predastore/master.key S3D_ENDPOINT_FILE=/dev/shm/s3d-endpoint
EXPOSE 9000 9001 8443 8444 6660 9464 9991 9991/udp
VOLUME /data
HEALTHCHECK --interval=5s --timeout=5s --start-period=1h CMD ["mc", "ready", "local"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["server", "/data"]

FROM root
USER 10001:10001
WORKDIR /var/lib/predastore
ENV HOME=/var/lib/predastore
VOLUME /var/lib/predastore
