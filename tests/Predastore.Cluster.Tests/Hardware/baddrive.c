// LD_PRELOAD: the drive faults that a kernel without device-mapper cannot make. The file $BAD_DRIVES has one byte of fault bits
// for each loop device, which the test changes while the program runs. Files on other devices are never affected.
// Not seen: mappings, directory listings, and what stdio reads and writes from inside libc.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/major.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

// The same numbers are in drives.sh.
enum { READS = 1, WRITES = 2, SYNCS = 4, READ_ONLY = 8, HANG = 16, DEVICES = 1 << 20 };

static void *(*real_dlsym)(void *, const char *);
static volatile unsigned char *faults;

__attribute__((constructor)) static void init(void) {
    if (real_dlsym) return;
    const char *versions[] = { "GLIBC_2.34", "GLIBC_2.17", "GLIBC_2.2.5" };
    for (int i = 0; i < 3 && !real_dlsym; i++) real_dlsym = dlvsym(RTLD_NEXT, "dlsym", versions[i]);
    int fd = (int)syscall(SYS_openat, AT_FDCWD, getenv("BAD_DRIVES"), O_RDONLY);
    faults = mmap(NULL, DEVICES, PROT_READ, MAP_SHARED, fd, 0);
    if (!real_dlsym || faults == MAP_FAILED) {
        perror("baddrive: no dlsym, or no file $BAD_DRIVES");
        _exit(99);
    }
    close(fd);
}

static int fail(int error) {
    errno = error;
    return 1;
}

static int device_fails(dev_t device, int kind, int flags) {
    if (major(device) != LOOP_MAJOR) return 0;
    volatile unsigned char *now = faults + minor(device);
    while (*now & HANG) {
        if (flags & RWF_NOWAIT) return fail(EAGAIN);
        usleep(50000);
    }
    if (*now & READ_ONLY && kind == WRITES) return fail(EROFS);
    return *now & kind && fail(EIO);
}

static int fails(int fd, int kind, int flags) {
    struct stat s;
    return !fstat(fd, &s) && device_fails(s.st_dev, kind, flags);
}

static int change_fails(const char *path) {
    char copy[PATH_MAX];
    struct stat s;
    snprintf(copy, sizeof copy, "%s", path);
    return !stat(dirname(copy), &s) && device_fails(s.st_dev, WRITES, 0);
}

#define REAL(name) ({ static __typeof__(&name) real; if (!real) real = real_dlsym(RTLD_NEXT, #name); real; })
#define AND_64(X, type, name, ...) X(type, name, __VA_ARGS__) X(type, name##64, __VA_ARGS__)
#define CALLS(X) \
    X(ssize_t, read, (int f, void *b, size_t n), (f, b, n), fails(f, READS, 0)) \
    AND_64(X, ssize_t, pread, (int f, void *b, size_t n, off_t o), (f, b, n, o), fails(f, READS, 0)) \
    AND_64(X, ssize_t, preadv, (int f, const struct iovec *v, int n, off_t o), (f, v, n, o), fails(f, READS, 0)) \
    X(ssize_t, preadv2, (int f, const struct iovec *v, int n, off_t o, int w), (f, v, n, o, w), fails(f, READS, w)) \
    X(ssize_t, write, (int f, const void *b, size_t n), (f, b, n), fails(f, WRITES, 0)) \
    AND_64(X, ssize_t, pwrite, (int f, const void *b, size_t n, off_t o), (f, b, n, o), fails(f, WRITES, 0)) \
    AND_64(X, ssize_t, pwritev, (int f, const struct iovec *v, int n, off_t o), (f, v, n, o), fails(f, WRITES, 0)) \
    AND_64(X, int, ftruncate, (int f, off_t n), (f, n), fails(f, WRITES, 0)) \
    AND_64(X, int, fallocate, (int f, int m, off_t o, off_t n), (f, m, o, n), fails(f, WRITES, 0)) \
    X(int, fsync, (int f), (f), fails(f, SYNCS, 0)) \
    X(int, fdatasync, (int f), (f), fails(f, SYNCS, 0)) \
    X(int, rename, (const char *a, const char *b), (a, b), change_fails(b)) \
    X(int, link, (const char *a, const char *b), (a, b), change_fails(b)) \
    X(int, unlink, (const char *a), (a), change_fails(a)) \
    X(int, rmdir, (const char *a), (a), change_fails(a)) \
    X(int, mkdir, (const char *a, mode_t m), (a, m), access(a, F_OK) && change_fails(a))

#define DEFINE(type, name, parameters, arguments, failed) \
    type name parameters { init(); return (failed) ? -1 : REAL(name) arguments; }
CALLS(DEFINE)

int open(const char *path, int flags, ...) {
    va_list list;
    va_start(list, flags);
    mode_t mode = va_arg(list, mode_t);
    va_end(list);
    init();
    return flags & (O_CREAT | O_TRUNC) && change_fails(path) ? -1 : REAL(open)(path, flags, mode);
}
int open64(const char *path, int flags, ...) __attribute__((alias("open")));

// .NET asks libc by name and handle, past the order in which libraries were loaded.
void *dlsym(void *handle, const char *wanted) {
    init();
#define OWN(type, name, ...) if (!strcmp(wanted, #name)) return (void *)name;
    if (handle != RTLD_NEXT && handle != RTLD_DEFAULT) { CALLS(OWN) OWN(int, open) }
    return real_dlsym(handle, wanted);
}
