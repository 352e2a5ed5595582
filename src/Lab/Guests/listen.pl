#!/usr/bin/perl
# Makes the lab's bridge in the new network namespace it runs in, and stays: listen.pl FOLDER ADDRESS IP-PROGRAM
# The sender of each frame is a line of FOLDER/frames. FOLDER/www is served by HTTP at ADDRESS.
use strict;
use warnings;
use IO::Socket::INET;
use POSIX qw(setsid);

my ($folder, $address, $ip) = @ARGV;
my ($packets, $raw, $all_protocols, $outgoing, $forced_buffer) = (17, 3, 3, 4, 33);
open(STDIN, '<', '/dev/null') or die "$!\n";
open(STDERR, '>>', "$folder/log") or die "$!\n";
for my $words ('link add name vmbr0 address 02:00:00:00:00:01 type bridge', "address add $address/16 dev vmbr0",
    'link set dev vmbr0 promisc on up') {
    system($ip, split(' ', $words)) == 0 or die "ip $words failed\n";
}

my ($index) = `$ip -o link show dev vmbr0` =~ /^(\d+):/;
socket(my $wire, $packets, $raw, 0) or die "socket: $!\n";
setsockopt($wire, SOL_SOCKET, $forced_buffer, 64 << 20) or die "buffer: $!\n";
bind($wire, pack('S n i x12', $packets, $all_protocols, $index)) or die "bind: $!\n";
open(my $frames, '>>', "$folder/frames") or die "$!\n";
my $server = IO::Socket::INET->new(LocalAddr => "$address:80", Listen => 64) or die "listen: $!\n";

if (my $stays = fork() // die "fork: $!\n") {
    print "$stays\n";
    exit 0;
}

setsid();
open(STDOUT, '>', '/dev/null') or die "$!\n";
$SIG{CHLD} = 'IGNORE';
if (!(fork() // die "fork: $!\n")) {
    while (1) {
        my $client = $server->accept() or next;
        next if fork() // 1;
        1 while answer($client);
        exit 0;
    }
}

while (1) {
    my $from = recv($wire, my $frame, 14, 0) or next;
    next if unpack('x10 C', $from) == $outgoing;
    syswrite($frames, sprintf("%02X:%02X:%02X:%02X:%02X:%02X\n", unpack('x6 C6', $frame)));
}

# Answers one request; false when the client has gone.
sub answer {
    my ($client) = @_;
    my ($path) = (<$client> // '') =~ m{^GET (/\S*) } or return 0;
    while (my $header = <$client>) { last if $header !~ /\S/; }
    $path =~ s/%([0-9a-f]{2})/chr hex $1/gie;
    my ($served) = $path =~ m{^(/[^/]*)};
    if (-l "$folder/www$served" && !-e "$folder/www$served") {
        return print $client "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n";
    }

    my $file;
    if ($path =~ /\.\./ || !-f "$folder/www$path" || !open($file, '<:raw', "$folder/www$path")) {
        return print $client "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n";
    }

    print $client "HTTP/1.1 200 OK\r\nContent-Length: ", -s $file, "\r\n\r\n";
    while (read($file, my $part, 1 << 20)) { print $client $part or return 0; }
    return 1;
}
