// Makes one of each thing that a fork shares or loses. After a line of input it prints their state, which uses them up.
// An argument adds something that no image can keep.
#define _GNU_SOURCE
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <xmmintrin.h>

static int ends[2], sockets[2], counter, poller;
static __thread int own;

static void *waits(void *nothing) {
    static char room[1 << 16];
    char name[16];
    stack_t stack = {.ss_sp = room, .ss_size = sizeof room};
    sigset_t mask;
    struct epoll_event event;
    own = 7;
    sigaltstack(&stack, NULL);
    sigemptyset(&mask);
    sigaddset(&mask, SIGUSR1);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    pthread_setname_np(pthread_self(), "waiter");
    _MM_SET_ROUNDING_MODE(_MM_ROUND_UP);
    int twin = dup(poller);
    do {
        assert(epoll_wait(twin, &event, 1, -1) == 1);
        printf("event %d\n", event.data.fd);
    } while (event.data.fd != sockets[1]);
    sigaltstack(NULL, &stack);
    pthread_sigmask(SIG_SETMASK, NULL, &mask);
    pthread_getname_np(pthread_self(), name, sizeof name);
    printf("%s %d %d %p %d %d %x\n", name, own, gettid(), stack.ss_sp, sigismember(&mask, SIGUSR1), sigismember(&mask, SIGUSR2), _mm_getcsr());
    return nothing;
}

static void watch(int descriptor, unsigned events) {
    assert(epoll_ctl(poller, EPOLL_CTL_ADD, descriptor, &(struct epoll_event){events, {.fd = descriptor}}) == 0);
}

static void show(int descriptor) {
    long word = 0;
    long length = read(descriptor, &word, sizeof word);
    printf("%d: %ld %lx %o %d\n", descriptor, length, word, fcntl(descriptor, F_GETFL), fcntl(descriptor, F_GETFD));
}

static void entangle(const char *how, int file) {
    if (!strcmp(how, "child") && !fork()) pause();
    if (!strcmp(how, "zombie") && !fork()) _exit(0);
    if (!strcmp(how, "shared")) mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!strcmp(how, "write")) open("no/such/file", O_WRONLY);
    if (!strcmp(how, "remove")) unlink("no/such/file");
    if (!strcmp(how, "lock")) flock(file, LOCK_SH);
    if (!strcmp(how, "range")) fcntl(file, F_SETLK, &(struct flock){.l_type = F_RDLCK});
    if (!strcmp(how, "mode")) chmod("no/such/file", 0);
    if (!strcmp(how, "reaper")) prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (!strcmp(how, "socket")) socket(AF_UNIX, SOCK_STREAM, 0);
    if (!strcmp(how, "unread")) assert(write(sockets[1], "x", 1) == 1);
    if (!strcmp(how, "semaphore")) eventfd(0, EFD_SEMAPHORE);
}

int main(int count, char **arguments) {
    pthread_t thread;
    setlinebuf(stdout);
    char *page = mmap(NULL, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    madvise(page, 1, MADV_DONTFORK);
    int file = open(arguments[0], O_RDONLY | O_CLOEXEC);
    int again = open(arguments[0], O_RDONLY);
    int twin = dup(file);
    show(file);
    show(again);
    assert(pipe2(ends, O_NONBLOCK) == 0 && write(ends[1], "abc", 3) == 3);
    assert(socketpair(AF_UNIX, SOCK_DGRAM, 0, sockets) == 0);
    counter = eventfd(5, 0);
    poller = epoll_create1(0);
    watch(counter, EPOLLIN | EPOLLET);
    pthread_create(&thread, NULL, waits, NULL);
    if (count > 1) entangle(arguments[1], file);

    getchar();
    watch(sockets[1], EPOLLIN);
    assert(write(sockets[0], "de", 2) == 2 && write(sockets[0], "f", 1) == 1);
    pthread_join(thread, NULL);
    close(ends[1]);
    int all[] = {file, again, twin, ends[0], ends[0], sockets[1], counter, open("/dev/urandom", O_RDONLY)};
    for (unsigned at = 0; at < sizeof all / sizeof *all; at++) show(all[at]);
    fprintf(stderr, "%d %d %ld\n", ++*page, getpid(), clock());
    fcntl(0, F_SETFL, O_NONBLOCK);
    puts("done");
    close(1);
    pause();
}
