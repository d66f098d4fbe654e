# An image with a shell and Debian's tools. "scripts/package.sh image" makes a smaller one without Docker.
#   scripts/package.sh tarball out && docker build -f deploy/Dockerfile -t predastore out
FROM debian:13-slim AS program
ADD predastore-*-linux-*.tar.gz /program/
RUN mv /program/* /predastore

FROM debian:13-slim
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates libssl3t64 libstdc++6 tzdata \
  && rm -rf /var/lib/apt/lists/* \
  && useradd --uid 10001 --home-dir /var/lib/predastore --create-home --shell /usr/sbin/nologin predastore \
  && install -d -o predastore -g predastore /etc/predastore
COPY --from=program /predastore /usr/lib/predastore
RUN ln -s ../lib/predastore/s3d /usr/bin/s3d
USER 10001:10001
WORKDIR /var/lib/predastore
ENV HOME=/var/lib/predastore ENCRYPTION_KEY_FILE=/etc/predastore/master.key
EXPOSE 8443 8444 6660 9464 9991 9991/udp
VOLUME /var/lib/predastore
ENTRYPOINT ["s3d"]
