// Waits in every way that Linux offers, and checks the result and the time that has passed. It prints what is wrong.
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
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
    TAKES(0, in(CLOCK_PROCESS_CPUTIME_ID, 0).tv_sec < 100);
    // Another program that it starts has the same clock.
    TAKES(100, system("sleep 100") == 0);
}

int main(void) {
    sleeps();
    files();
    clocks();
    puts("done");
}
