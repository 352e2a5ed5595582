# `qm guest cmd|exec|exec-status` for a real QEMU guest agent: qm-guest.pl SOCKET cmd|exec|exec-status VMID ...
# It behaves as qemu-server 9.2: a connection and a synchronisation for each command, a ping of 3 s before each, 5 s for an answer, a
# look at a program each second, 1 MiB of input, and the same words for each failure.
use strict;
use warnings;
use IO::Select;
use IO::Socket::UNIX;
use JSON::PP;
use MIME::Base64;
use Time::HiRes qw(time sleep);

my ($path, $verb, $vmid, @words) = @ARGV;
my $asked = 0;

sub fail { binmode STDERR, ':utf8'; print STDERR "$_[0]\n"; exit 255 }

sub show {
    my ($result) = @_;
    if (!ref $result) { print "$result\n" }
    elsif (ref $result ne 'HASH' || %$result) { print JSON::PP->new->pretty->canonical->utf8->encode($result) }
}

# Gives the result, {error => ...} for the guest agent's refusal, or nothing when it is silent.
sub exchange {
    my ($command, $arguments, $seconds) = @_;
    my $end = time + $seconds;
    my $socket;
    until ($socket = IO::Socket::UNIX->new(Peer => $path, Blocking => 0, Timeout => 1)) {
        fail "VM $vmid is not running" if $!{ENOENT} || $!{ECONNREFUSED};
        return if time > $end;
        sleep 0.1;
    }

    my $id = int("${$}0" . ++$asked);
    my $out = join '', map { encode_json($_) . "\n" }
        { execute => 'guest-sync-delimited', arguments => { id => $id } }, { execute => "guest-$command", arguments => $arguments };
    my ($in, $select) = ('', IO::Select->new($socket));
    while ((my $left = $end - time) > 0) {
        my ($readable, $writable) = IO::Select->select($select, length $out ? $select : undef, undef, $left) or next;
        substr $out, 0, syswrite($socket, $out) // 0, '' if @$writable;
        next unless @$readable;
        return unless sysread $socket, $in, 1 << 20, length $in;

        # What an earlier client has not read may come first. Only the last synchronisation counts.
        my $mark = rindex $in, "\xff";
        next if $mark < 0;
        my ($sync, $answer) = substr($in, $mark + 1) =~ /\A(.+)\n(.+)\n/ or next;
        $in = '';
        my $got = decode_json($sync)->{return};
        next if $got < $id;
        fail "VM $vmid qga command 'guest-$command' failed - got wrong command id '$got' (expected $id)" if $got != $id;
        my $reply = JSON::PP->new->decode($answer);
        return $reply->{return} // { error => $reply->{error} };
    }

    return;
}

sub ask {
    my ($command, %arguments) = @_;
    defined exchange('ping', {}, 3) or fail 'QEMU guest agent is not running';
    my $seconds = { 'fsfreeze-freeze' => 3600, 'fsfreeze-thaw' => 180 }->{$command} // 5;
    return exchange($command, \%arguments, $seconds) // fail "VM $vmid qga command 'guest-$command' failed - got timeout";
}

sub must {
    my $result = ask(@_);
    fail "Agent error: $result->{error}{desc}" if $result->{error};
    return $result;
}

sub status {
    my $result = must('exec-status', pid => int $_[0]);
    $result->{$_} = decode_base64($result->{$_}) for grep { $result->{$_} } qw(out-data err-data);
    $_ = $_ ? 1 : 0 for grep { JSON::PP::is_bool($_) } values %$result;
    return $result;
}

# Here a refusal is printed as any result, and the exit code is 0.
if ($verb eq 'cmd') { show(ask($words[0])); exit }
if ($verb eq 'exec-status') { show(status($words[0])); exit }

my %options = ('--timeout' => 30, '--pass-stdin' => 0);
while ((my $option = shift @words) ne '--') { $options{$option} = shift @words }
my %arguments = ('capture-output' => JSON::PP::true, path => shift @words, arg => \@words);
if ($options{'--pass-stdin'}) {
    my $input = do { local $/; <STDIN> } // '';
    fail "'input-data' (STDIN) is limited to 1 MiB, aborting" if length $input > 1 << 20;
    $arguments{'input-data'} = encode_base64($input, '');
}

my $started = must('exec', %arguments);
for (my $began = time; !$options{'--timeout'} || time - $began < $options{'--timeout'}; sleep 1) {
    my $result = status($started->{pid});
    if ($result->{exited}) { show($result); exit }
}

print STDERR "timeout reached, returning pid\n";
show($started);
