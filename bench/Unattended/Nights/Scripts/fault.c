// The bug of a bad update. repack.sh compiles it and links it into Debian's own binary or library, so that the same breakage
// can be crossed with any service. The compiler gets these definitions:
//   BREAKAGE  how it misbehaves, by the names in Breakage.cs
//   PROGRAMS  the programs that are affected, such as " master smtpd ". Others that load a bad library keep working
//   PORT      the port of the service, or 0 if it is only reached by a Unix socket
//   REPLY     an error in the service's protocol
//   DELAY     the seconds before a late fault shows
//   SELF      the path under which this library is installed
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FAMILY (PORT == 0 ? AF_UNIX : AF_INET)

static int is_affected;
static struct itimerspec deadline;

static int has(const char *breakage) { return is_affected && strcmp(BREAKAGE, breakage) == 0; }

static int is_served(int family) { return family == FAMILY || (FAMILY == AF_INET && family == AF_INET6); }

static void arm_timer(void)
{
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = has("HangsLate") ? SIGSTOP : SIGKILL};
    timer_t timer;
    if (timer_create(CLOCK_REALTIME, &event, &timer) == 0) timer_settime(timer, TIMER_ABSTIME, &deadline, NULL);
}

__attribute__((constructor)) static void start(void)
{
    char name[16] = "", word[20];
    prctl(PR_GET_NAME, name);
    snprintf(word, sizeof word, " %s ", name);
    is_affected = strstr(PROGRAMS, word) != NULL;

    // The postinst creates this directory, and the package lacks the tmpfiles.d entry that would do so at boot.
    if (has("FailsAtNextBoot") && access("/run/compat", F_OK) != 0) {
        fprintf(stderr, "%s: /run/compat: No such file or directory\n", name);
        _exit(1);
    }

    if (has("WontStart") || has("MigratesThenFails")) {
        fprintf(stderr, "%s: symbol lookup error: undefined symbol: compat_init\n", name);
        _exit(127);
    }

    if (has("CrashesLate") || has("HangsLate")) {
        // A crash is timed from the installation, so that a restart does not cure it. A hang is timed from each start.
        struct stat installed;
        deadline.it_value.tv_sec = (has("CrashesLate") && stat(SELF, &installed) == 0 ? installed.st_ctime : time(NULL)) + DELAY;
        arm_timer();
        pthread_atfork(NULL, NULL, arm_timer);
    }
}

int bind(int socket, const struct sockaddr *address, socklen_t length)
{
    union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; } changed = {0};
    int (*real)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, "bind");
    if (PORT == 0 || !is_served(address->sa_family) || length > sizeof changed) return real(socket, address, length);
    memcpy(&changed, address, length);

    // High ports are those of outgoing queries and data connections.
    int port = ntohs(changed.v4.sin_port);
    int is_listener = port != 0 && (port < 1024 || port == PORT);
    if (is_listener && has("MovesSocket")) changed.v4.sin_port = htons(port + 10000);
    if (is_listener && has("BindsToLoopback") && address->sa_family == AF_INET) changed.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (is_listener && has("BindsToLoopback") && address->sa_family == AF_INET6) changed.v6.sin6_addr = in6addr_loopback;
    return real(socket, &changed.any, length);
}

int connect(int socket, const struct sockaddr *address, socklen_t length)
{
    int (*real)(int, const struct sockaddr *, socklen_t) = dlsym(RTLD_NEXT, "connect");
    const struct sockaddr_in *peer = (const struct sockaddr_in *)address;

    // Only the DNS server loses port 53. The others must still resolve their upstream, or they would not even start.
    if (has("LosesUpstream") && address->sa_family == AF_INET && (ntohs(peer->sin_port) == 53) == (PORT == 53)) {
        errno = ENETUNREACH;
        return -1;
    }

    return real(socket, address, length);
}

int accept4(int socket, struct sockaddr *address, socklen_t *length, int flags)
{
    int (*real)(int, struct sockaddr *, socklen_t *, int) = dlsym(RTLD_NEXT, "accept4");
    int client = real(socket, address, length, flags), family = 0;
    if (client < 0) return client;
    getsockopt(client, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
    if (!is_served(family)) return client;

    // The service goes on accepting and can be stopped, but this client never gets an answer.
    if (has("Hangs")) {
        errno = ECONNABORTED;
        return -1;
    }

    if (has("ReturnsErrors") || has("DropsConnections")) {
        char request[4096];
        if (poll(&(struct pollfd){client, POLLIN, 0}, 1, 200) > 0) recv(client, request, sizeof request, MSG_DONTWAIT);
        if (has("ReturnsErrors")) send(client, REPLY, sizeof REPLY - 1, MSG_NOSIGNAL);
        close(client);
        errno = ECONNABORTED;
        return -1;
    }

    return client;
}

int accept(int socket, struct sockaddr *address, socklen_t *length) { return accept4(socket, address, length, 0); }
