// Delays the packets that a host routes to the device "far", and then sends them on the device "tests". It keeps their order.
// Many kernels lack netem. It prints a line when the device exists, and ends with its input.
//   delay MILLISECONDS
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { PACKETS_MAX = 32768, PACKET_BYTES_MAX = 1500 };

static struct packet {
  long due_ms;
  ssize_t length;
  union {
    struct iphdr header;
    char bytes[PACKET_BYTES_MAX];
  };
} queue[PACKETS_MAX];

static long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int main(int count, char **words) {
  struct ifreq device = {.ifr_name = "far", .ifr_flags = IFF_TUN | IFF_NO_PI};
  int in = open("/dev/net/tun", O_RDWR | O_NONBLOCK), out = socket(AF_INET, SOCK_RAW, IPPROTO_RAW);
  if (count != 2 || ioctl(in, TUNSETIFF, &device) || setsockopt(out, SOL_SOCKET, SO_BINDTODEVICE, "tests", sizeof "tests")) {
    perror("delay");
    return 1;
  }

  puts("ready");
  fflush(stdout);
  long delay_ms = atol(words[1]);
  for (unsigned long first = 0, end = 0;;) {
    long wait_ms = queue[first % PACKETS_MAX].due_ms - now_ms();
    struct pollfd events[] = {{STDIN_FILENO, POLLIN, 0}, {in, end - first < PACKETS_MAX ? POLLIN : 0, 0}};
    poll(events, 2, first == end ? -1 : wait_ms > 0 ? (int)wait_ms : 0);
    if (events[0].revents) return 0;

    for (struct packet *next; end - first < PACKETS_MAX; end++) {
      next = &queue[end % PACKETS_MAX];
      if ((next->length = read(in, next->bytes, PACKET_BYTES_MAX)) <= 0) break;
      next->due_ms = now_ms() + delay_ms;
    }

    for (struct packet *next; first < end && (next = &queue[first % PACKETS_MAX])->due_ms <= now_ms(); first++) {
      struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = {next->header.daddr}};
      if (next->header.version == 4) sendto(out, next->bytes, next->length, 0, (struct sockaddr *)&to, sizeof to);
    }
  }
}
