// Prints what differs from run to run without the tracer, a line for each source. Then two threads add to a counter for each line of
// input, with a call between the read and the write.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static volatile long counter;
static sigjmp_buf after_fault;

static void jumps(int signal) { siglongjmp(after_fault, signal); }

static void *adds(void *nothing) {
    long old = counter;
    if (write(2, "adding\n", 7) == 7) counter = old + 1;
    printf("%ld\n", counter);
    return nothing;
}

static void *chains(void *nothing) {
    pthread_t thread;
    pthread_detach(pthread_self());
    usleep(1000);
    pthread_create(&thread, NULL, chains, NULL);
    return nothing;
}

int main(void) {
    long word = 0;
    setlinebuf(stdout);
    printf("getrandom %lx\n", getrandom(&word, 8, 0) == 8 ? word : 0);
    printf("urandom %lx\n", read(open("/dev/urandom", O_RDONLY), &word, 8) == 8 ? word : 0);
    printf("random %lx\n", read(open("/dev/random", O_RDONLY), &word, 8) == 8 ? word : 0);
    printf("auxv %lx\n", *(long *)getauxval(AT_RANDOM));
    printf("ids %d %d\n", getpid(), gettid());
    printf("date %ld\n", time(NULL));
    printf("stack %p\nheap %p\nmapping %p\n", (void *)&word, malloc(1), (void *)stdout);
    static int global;
    printf("code %p\nglobal %p\nlarge %p\n", (void *)main, (void *)&global, malloc(1 << 18));
    printf("same %d %ld %d %d %d\n", sched_getcpu(), clock(), getppid(), getpgrp(), getsid(0));
    // The counter traps. That must not cost the program its own handler, even while it blocks the signal.
    sigset_t all, before;
    sigfillset(&all);
    signal(SIGSEGV, jumps);
    sigprocmask(SIG_BLOCK, &all, &before);
    printf("same %llu\n", __rdtsc());
    sigprocmask(SIG_SETMASK, &before, NULL);
    if (!sigsetjmp(after_fault, 1)) *(volatile int *)8 = 1;
    for (int next; (next = getchar()) != EOF;) {
        pthread_t thread;
        if (next == 's') for (;;) counter++;
        if (next == 'y') for (;;) sched_yield();
        if (next == 'r') for (;;) counter += __rdtsc();
        if (next == 'c') pthread_create(&thread, NULL, chains, NULL);
        if (next == '\n') pthread_create(&thread, NULL, adds, NULL);
    }
}
