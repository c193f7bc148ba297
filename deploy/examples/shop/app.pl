# The sample application, which stands for your own image. It is no server for real visitors.
# GET / shows the title, POST /orders/NUMBER stores an order, and GET /orders lists them.
use strict;
use warnings;
use IO::Socket;
use POSIX;

POSIX::setgid(65534);
POSIX::setuid(65534);
@ENV{qw(PGCONNECT_TIMEOUT HOME)} = (3, '/tmp');
$SIG{TERM} = $SIG{INT} = sub { exit };
STDOUT->autoflush;

# Returns an HTTP status and a body.
sub query {
    local $SIG{CHLD} = 'DEFAULT';
    open my $psql, '-|', 'psql', '-qAtc', shift or die "psql: $!";
    my $rows = join '', <$psql>;
    return close $psql ? ('200 OK', $rows) : ('503 Service Unavailable', "The database does not respond.\n");
}

sub respond {
    my ($request) = @_;
    return ('200 OK', "$ENV{TITLE}\n") if $request =~ m{^GET /(health)? };
    return query('SELECT number FROM orders ORDER BY 1') if $request =~ m{^GET /orders };
    return query("INSERT INTO orders VALUES ($1) ON CONFLICT DO NOTHING") if $request =~ m{^POST /orders/([0-9]{1,9}) };
    return ('404 Not Found', "There is no such page.\n");
}

# The port opens only after this, so a version that cannot reach the database never becomes healthy.
sleep 1 until (query('CREATE TABLE IF NOT EXISTS orders (number integer PRIMARY KEY)'))[0] eq '200 OK';

my $listener = IO::Socket::INET->new(LocalPort => 8080, Listen => 128, ReuseAddr => 1) or die "port 8080: $!";
$SIG{CHLD} = 'IGNORE';
while (1) {
    my $client = $listener->accept or next;
    next if fork // 1;
    alarm 30;
    my $request = <$client> // exit;
    while (<$client>) { last if /^\r?$/ }
    my ($status, $body) = respond($request);
    print $client "HTTP/1.0 $status\r\nContent-Type: text/plain\r\nContent-Length: ", length $body, "\r\n\r\n$body";
    print "$status: $request" unless $request =~ m{^GET /health };
    exit;
}
