// Waits in every way that Linux offers, and checks the result and the time that has passed. It prints what is wrong.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static struct timespec in(clockid_t clock, int seconds) {
    struct timespec time;
    clock_gettime(clock, &time);
    time.tv_sec += seconds;
    return time;
}

static double now(void) {
    struct timespec time = in(CLOCK_MONOTONIC, 0);
    return time.tv_sec + time.tv_nsec / 1e9;
}

#define TAKES(seconds, holds) do { \
    double begun = now(); \
    int held = (holds); \
    double off = now() - begun - (seconds); \
    if (!held || off < -1e-3 || off > 0.05) printf("%s: %d, %f s off\n", #holds, held, off); \
} while (0)

static void nothing(int signal) { (void)signal; }

static void *writes_later(void *file) {
    sleep(30);
    return (void *)write((int)(intptr_t)file, "x", 1);
}

static void sleeps(void) {
    struct timespec date = in(CLOCK_REALTIME, 100), left;
    TAKES(100, clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &date, NULL) == 0);
    TAKES(100, sleep(100) == 0);
    TAKES(100, syscall(SYS_nanosleep, &(struct timespec){100, 0}, NULL) == 0);
    TAKES(0, nanosleep(&(struct timespec){0, -1}, NULL) == -1 && errno == EINVAL);
    pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t never = PTHREAD_COND_INITIALIZER;
    pthread_mutex_lock(&mutex);
    date = in(CLOCK_REALTIME, 100);
    TAKES(100, pthread_cond_timedwait(&never, &mutex, &date) == ETIMEDOUT);
    int word = 0;
    TAKES(100, syscall(SYS_futex, &word, 0, 0, &(struct timespec){100, 0}) == -1 && errno == ETIMEDOUT);
    sigset_t none;
    sigemptyset(&none);
    TAKES(100, sigtimedwait(&none, NULL, &(struct timespec){100, 0}) == -1 && errno == EAGAIN);
    signal(SIGALRM, nothing);
    alarm(40);
    TAKES(40, nanosleep(&(struct timespec){100, 500000000}, &left) == -1 && errno == EINTR && left.tv_sec == 60);
    setitimer(ITIMER_REAL, &(struct itimerval){{20, 0}, {10, 0}}, NULL);
    TAKES(30, pause() == -1 && pause() == -1);
    alarm(0);
}

static void files(void) {
    int ends[2], set = epoll_create1(0), timer = timerfd_create(CLOCK_MONOTONIC, 0);
    if (pipe(ends)) exit(2);
    struct pollfd one = {ends[0], POLLIN, POLLIN};
    struct epoll_event event = {EPOLLIN, {0}};
    struct timeval left = {100, 0};
    fd_set bits;
    uint64_t count;
    FD_ZERO(&bits);
    FD_SET(ends[0], &bits);
    epoll_ctl(set, EPOLL_CTL_ADD, ends[0], &event);
    TAKES(100, poll(&one, 1, 100000) == 0 && one.revents == 0);
    TAKES(100, ppoll(&one, 1, &(struct timespec){100, 0}, NULL) == 0);
    TAKES(100, select(ends[0] + 1, &bits, NULL, NULL, &left) == 0 && !FD_ISSET(ends[0], &bits) && left.tv_sec == 0);
    TAKES(100, epoll_wait(set, &event, 1, 100000) == 0);
    TAKES(0, poll(&one, 1, 0) == 0);
    timerfd_settime(timer, 0, &(struct itimerspec){{0, 0}, {100, 0}}, NULL);
    TAKES(100, read(timer, &count, 8) == 8 && count == 1);
    // What a call waits for still ends it.
    pthread_t thread;
    pthread_create(&thread, NULL, writes_later, (void *)(intptr_t)ends[1]);
    FD_SET(ends[0], &bits);
    left = (struct timeval){100, 500000};
    TAKES(30, select(ends[0] + 1, &bits, NULL, NULL, &left) == 1 && left.tv_sec == 70);
    pthread_join(thread, NULL);
}

static void clocks(void) {
    struct timespec first = in(CLOCK_REALTIME, 0), second = in(CLOCK_REALTIME, 0), direct;
    struct timeval day;
    TAKES(0, first.tv_nsec != second.tv_nsec);
    TAKES(0, gettimeofday(&day, NULL) == 0 && labs(day.tv_sec - first.tv_sec) < 2 && labs(time(NULL) - day.tv_sec) < 2);
    TAKES(0, syscall(SYS_clock_gettime, CLOCK_REALTIME, &direct) == 0 && labs(direct.tv_sec - first.tv_sec) < 2);
    TAKES(0, in(CLOCK_PROCESS_CPUTIME_ID, 0).tv_sec < 10000);
    // Another program that it starts has the same clock.
    TAKES(100, system("sleep 100") == 0);
}

static sem_t rung;

static void rings(union sigval value) { sem_post(value.sival_ptr); }

static void timers(void) {
    struct itimerspec left;
    timer_t timer;
    sem_init(&rung, 0, 0);
    struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_notify_function = rings, .sigev_value.sival_ptr = &rung};
    TAKES(0, timer_create(CLOCK_MONOTONIC, &event, &timer) == 0);
    timer_settime(timer, 0, &(struct itimerspec){{0, 0}, {50, 500000000}}, NULL);
    TAKES(20, sleep(20) == 0 && timer_gettime(timer, &left) == 0 && left.it_value.tv_sec == 30);
    TAKES(30.5, sem_wait(&rung) == 0);
    TAKES(0, alarm(70) == 0 && alarm(0) == 70);
    uint64_t count;
    int file = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK);
    timerfd_settime(file, 0, &(struct itimerspec){{10, 0}, {10, 0}}, NULL);
    TAKES(35, sleep(35) == 0 && read(file, &count, 8) == 8 && count == 3);
    TAKES(10, sleep(10) == 0 && timerfd_settime(file, 0, &(struct itimerspec){{0, 0}, {5, 0}}, NULL) == 0 && read(file, &count, 8) == -1);
    // Its number now means another file.
    int ends[2];
    close(file);
    TAKES(10, pipe2(ends, O_NONBLOCK) == 0 && dup2(ends[1], 90) == 90 && sleep(10) == 0 && read(ends[0], &count, 8) == -1);
}

static char large[1 << 20];

static void *reads_slowly(void *file) {
    long sum = 0, length;
    sleep(10);
    while ((length = read((int)(intptr_t)file, large, 10000)) > 0) sum += length;
    return (void *)sum;
}

static void *signals_later(void *thread) {
    sleep(10);
    pthread_kill(*(pthread_t *)thread, SIGUSR1);
    return NULL;
}

static int calls_before;

static void *calls_and_signals(void *thread) {
    sleep(10);
    // The other thread may now have something to do, and is about to look.
    close(-1);
    for (int calls = 0; calls < calls_before; calls++) getppid();
    return (void *)(intptr_t)pthread_kill(*(pthread_t *)thread, SIGUSR1);
}

static void *sleeps_forever(void *nothing) {
    pause();
    return nothing;
}

static void threads(void) {
    int ends[2];
    void *result;
    pthread_t thread, self = pthread_self();
    for (int is_pipe = 0; is_pipe < 2; is_pipe++) {
        if (is_pipe ? pipe(ends) : socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) exit(2);
        pthread_create(&thread, NULL, reads_slowly, (void *)(intptr_t)ends[0]);
        TAKES(10, write(ends[1], large, sizeof large) == sizeof large);
        TAKES(0, close(ends[1]) == 0 && pthread_join(thread, &result) == 0 && (long)result == sizeof large);
    }
    // A signal ends a wait, unless its handler asks for a restart.
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = nothing}, NULL);
    pthread_create(&thread, NULL, signals_later, &self);
    TAKES(10, read(0, large, 1) == -1 && errno == EINTR);
    pthread_create(&thread, NULL, signals_later, &self);
    TAKES(10, sem_wait(&rung) == -1 && errno == EINTR);
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = nothing, .sa_flags = SA_RESTART}, NULL);
    if (pipe(ends)) exit(2);
    pthread_create(&thread, NULL, signals_later, &self);
    pthread_create(&thread, NULL, writes_later, (void *)(intptr_t)ends[1]);
    TAKES(30, read(ends[0], large, 1) == 1);
    // One that was blocked ends a wait that lets it in.
    sigset_t one, none;
    sigemptyset(&none);
    sigemptyset(&one);
    sigaddset(&one, SIGUSR1);
    sigprocmask(SIG_BLOCK, &one, NULL);
    TAKES(10, raise(SIGUSR1) == 0 && sleep(10) == 0 && sigsuspend(&none) == -1 && errno == EINTR);
    // It does so wherever the sender's turn ends.
    for (calls_before = 58; calls_before < 66; calls_before++) {
        pthread_create(&thread, NULL, calls_and_signals, &self);
        TAKES(10, sigsuspend(&none) == -1 && pthread_join(thread, NULL) == 0);
    }
    pthread_create(&thread, NULL, sleeps_forever, NULL);
    TAKES(1, sleep(1) == 0 && pthread_cancel(thread) == 0 && pthread_join(thread, &result) == 0 && result == PTHREAD_CANCELED);
}

static void transfers(void) {
    int ends[2];
    void *result;
    pthread_t thread;
    struct iovec parts[] = {{large, 5}, {large, sizeof large - 12}, {large, 0}, {large, 7}};
    for (int way = 0; way < 3; way++) {
        if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) exit(2);
        pthread_create(&thread, NULL, reads_slowly, (void *)(intptr_t)ends[0]);
        if (way == 0) TAKES(10, send(ends[1], large, sizeof large, 0) == sizeof large);
        if (way == 1) TAKES(10, writev(ends[1], parts, 4) == sizeof large);
        if (way == 2) TAKES(10, sendmsg(ends[1], &(struct msghdr){.msg_iov = parts, .msg_iovlen = 4}, 0) == sizeof large);
        TAKES(0, close(ends[1]) == 0 && pthread_join(thread, &result) == 0 && (long)result == sizeof large);
    }
    for (int is_stream = 0; is_stream < 2; is_stream++) {
        if (socketpair(AF_UNIX, is_stream ? SOCK_STREAM : SOCK_DGRAM, 0, ends) || write(ends[1], "x", 1) != 1) exit(2);
        pthread_create(&thread, NULL, writes_later, (void *)(intptr_t)ends[1]);
        TAKES(30 * is_stream, recv(ends[0], large, 2, MSG_WAITALL) == 1 + is_stream);
    }
    TAKES(0, fcntl(ends[0], F_SETOWN, getpid()) == 0 && getppid() > 1 && kill(getppid(), 0) == 0 && killpg(getpgrp(), 0) == 0);
    TAKES(0, system("cd \"$(mktemp -d)\" && mkfifo f && { echo a >f & test \"$(cat f)\" = a; } && rm f && rmdir \"$PWD\"") == 0);
}

static void processes(void) {
    int status;
    sem_t *shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    sem_init(shared, 1, 0);
    pid_t parent = getpid(), child = fork();
    if (child == 0) _exit(sleep(10) + sem_post(shared) + sleep(10) + (getppid() == parent ? 7 : 8));
    TAKES(10, sem_wait(shared) == 0);
    // The child's signal, which has no handler, does not start this sleep again.
    TAKES(30, sleep(30) == 0 && waitpid(child, &status, 0) == child && WEXITSTATUS(status) == 7);
    for (int signal = SIGKILL; signal <= SIGTERM; signal += SIGTERM - SIGKILL) {
        if ((child = fork()) == 0) _exit(pause());
        siginfo_t info;
        TAKES(1, sleep(1) == 0 && kill(child, signal) == 0 && waitid(P_PID, child, &info, WEXITED) == 0 && info.si_pid == child && info.si_status == signal);
    }
    char path[64];
    sprintf(path, "/proc/%d/task/%d/comm", getpid(), gettid());
    TAKES(0, open(path, O_RDONLY) >= 0);
    TAKES(5, system("test \"$(sleep 5; echo a | cat)\" = a") == 0);
}

static void *ends_last(void *first) {
    TAKES(0, pthread_join((pthread_t)first, NULL) == 0);
    puts("done");
    return NULL;
}

int main(void) {
    sleeps();
    files();
    clocks();
    timers();
    threads();
    transfers();
    processes();
    pthread_t last;
    setlinebuf(stdout);
    pthread_create(&last, NULL, ends_last, (void *)pthread_self());
    pthread_exit(NULL);
}
