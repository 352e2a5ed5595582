#!/usr/bin/perl
# Polls a queue outside the guest, over connections that the guest opens: worker.pl ADDRESS:PORT
# A job is a local port and a request for the application there. The application's response goes back as the acknowledgement.
use strict;
use warnings;
use IO::Select;
use IO::Socket::INET;

$SIG{PIPE} = 'IGNORE';
while (1) {
    run_job();
    sleep 1;
}

sub run_job {
    my $queue = IO::Socket::INET->new(PeerAddr => $ARGV[0], Timeout => 5) or return;
    my $sockets = IO::Select->new($queue);
    $sockets->can_read(30) or return;
    sysread($queue, my $port, 2) or return;
    my $application = IO::Socket::INET->new('127.0.0.1:' . unpack('n', $port)) or return;
    $sockets->add($application);
    while (my ($sender) = $sockets->can_read(10)) {
        sysread($sender, my $data, 65536) or return;
        print { $sender == $queue ? $application : $queue } $data;
    }
}
