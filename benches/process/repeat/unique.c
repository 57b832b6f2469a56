// A node for unique-ids that shows its chance: see ../repeat.py.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

static unsigned long draw(void) {
    unsigned long word;
    return getrandom(&word, sizeof word, 0) == sizeof word ? word : 0;
}

// The name has its quotes and its colon, and the first quote of a string.
static int field(const char *line, const char *name, char value[16]) {
    const char *at = strstr(line, name);
    return at && sscanf(at + strlen(name), "%15[^\",}]", value) == 1;
}

static void emit(const char *src, const char *dest, const char *fields) {
    printf("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{%s,\"id\":\"%lx %d %ld %p %llx %lx\"}}\n", src, dest, fields, draw(), gettid(),
           time(NULL), (void *)fields, __builtin_ia32_rdtsc(), *(long *)getauxval(AT_RANDOM));
}

static void *handle(void *line) {
    char src[16], me[16], kind[16], number[16], fields[80];
    int asks = field(line, "\"src\":\"", src) && field(line, "\"dest\":\"", me) && field(line, "\"type\":\"", kind) &&
               field(line, "\"msg_id\":", number);
    free(line);
    if (!asks) return NULL;
    usleep(draw() % 4000);
    sprintf(fields, "\"type\":\"%s_ok\",\"in_reply_to\":%s", kind, number);
    emit(me, src, fields);
    while (strcmp(kind, "init") == 0) {
        usleep(150000 + draw() % 150000);
        sprintf(src, "n%lu", 1 + draw() % 3);
        emit(me, src, "\"type\":\"tick\"");
    }
    return NULL;
}

int main(void) {
    setlinebuf(stdout);
    char line[4096];
    for (pthread_t thread; fgets(line, sizeof line, stdin); pthread_detach(thread)) pthread_create(&thread, NULL, handle, strdup(line));
}
