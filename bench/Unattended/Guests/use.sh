#!/bin/sh
# Uses a guest's service from the network, as its users do: use.sh NAME ADDRESS. It ends with 0 if the service works.
address=$2

# page URL TEXT: the page comes with 200, and has the text.
page() {
    answer=$(curl --silent --show-error --fail --insecure --noproxy '*' --max-time 10 "$1" 2>&1)
    echo "$answer"
    case $answer in *"$2"*) ;; *) exit 1 ;; esac
}

# ask PROTOCOL PORT QUESTION-IN-HEX PATTERN
ask() {
    perl -MIO::Socket::INET -e '
        my ($address, $protocol, $port, $question, $pattern) = @ARGV;
        local $SIG{ALRM} = sub { die "port $port does not answer\n" };
        alarm 5;
        my $socket = IO::Socket::INET->new(PeerAddr => "$address:$port", Proto => $protocol) or die "port $port: $!\n";
        syswrite $socket, pack("H*", $question);
        sysread $socket, my $answer, 512;
        ($answer // "") =~ /$pattern/ or die "port $port has no answer, or a wrong one\n"' "$address" "$@"
}

case $1 in
    web-01) page "http://$address/?add" 'rows ' ;;
    dns-01) ask udp 53 000101000001000000000000036e617304686f6d6504617270610000010001 '\x0a\x63\x00\x05$' ;; # nas.home.arpa is 10.99.0.5
    gateway-01) page "http://$address:8000/behind/index.html" 'behind the gateway' ;;
    vault-01) page "https://$address/" 'secrets' ;;
    shop-01) page "http://$address:8080/" 'shop open' ;;
    files-01) page "http://$address/photo.txt" "the owner's photo" ;;
    wiki-01) page "http://$address/" 'wiki 42' ;;
    ssh-01) ask tcp 22 '' '^SSH-2' ;;
esac
