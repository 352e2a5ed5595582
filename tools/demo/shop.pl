#!/usr/bin/perl
# The demo's application. "POST /NUMBER" stores an order, and "GET /" lists all orders.
# Version 2 is the bad update: it converts the orders to a format that version 1 can't read, and then fails.
use strict;
use warnings;
use IO::Socket::INET;

my $version = '@VERSION@';
my $path = '/var/lib/shop/orders';

open my $orders, '+>>', $path or die "$path: $!\n";
$orders->autoflush;
seek $orders, 0, 0;
my @lines = <$orders>;
if ($version =~ /^2/) {
    truncate $orders, 0;
    print $orders "format 2\n";
    die "migration failed: duplicate column customer_id\n";
}
die "$path was written by a newer version\n" if grep { /^format/ } @lines;

$SIG{PIPE} = 'IGNORE';
my $listener = IO::Socket::INET->new(LocalPort => 80, Listen => 50, ReuseAddr => 1) or die "port 80: $!\n";
while (my $client = $listener->accept) {
    my $request = do { local $/ = "\r\n\r\n"; <$client> } // next;
    my $body = join '', @lines;
    if ($request =~ m{^POST /(\d+) }) {
        $body = "$1\n";
        print $orders $body;
        push @lines, $body;
    }
    print $client "HTTP/1.0 200 OK\r\nServer: shop/$version\r\nContent-Length: ${\ length $body}\r\n\r\n$body";
}
