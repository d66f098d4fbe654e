using Predastore.Http.Admin;
using Predastore.Http.Admin.Alerts;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Tests.Alerts;

public sealed class AlertTargetRowsSpecs : IDisposable
{
    private static readonly AlertTarget Chat = new("a", "chat", "https://chat.example.com/hooks/secret?key=secret");
    private static readonly AlertTarget Mail = new("a", "mail", "smtp://mail.example.com") { To = ["ops@example.com"] };

    private readonly MasterKeys _masters = new(new MasterKey(new byte[32]));

    public static IEnumerable<object[]> Wrong => Cases.Select((one, at) => new object[] { one.Says, at });

    private static (string Says, AlertTarget Target)[] Cases =>
    [
        ("The kind must be", Chat with { Kind = "sms" }),
        ("target name", Chat with { Name = "a b" }),
        ("The severity must", Chat with { Severity = "ok" }),
        ("no severity", Chat with { Kind = "heartbeat", Severity = "down" }),
        ("Only mail", Chat with { To = ["ops@example.com"] }),
        ("Only a webhook", Chat with { SigningKey = "secret" }),
        ("need an address", Chat with { Address = null }),
        ("needs --event-target", Chat with { Kind = "events" }),
        ("must have the form http", Chat with { Address = "file:///secret" }),
        ("must not contain a user", Chat with { Address = "https://me:secret@chat.example.com" }),
        ("1,000 bytes", Chat with { Address = "https://chat.example.com/" + new string('x', 1100) }),
        ("recipients", Mail with { To = [] }),
        ("not a mail address", Mail with { To = ["ops@example.com\r\nBcc: x@example.com"] }),
        ("not a mail address", Mail with { From = "Ops <ops@example.com>" }),
        ("needs a user", Mail with { Secret = "secret" }),
        ("form smtp", Mail with { Address = "smtp://me:secret@mail.example.com" }),
        ("form smtp", Mail with { Address = "smtp://a,b" }),
    ];

    [Theory]
    [MemberData(nameof(Wrong))]
    public void Wrong_target_should_be_refused_without_repeating_a_secret(string says, int at)
    {
        string message = Assert.Throws<AdminException>(() => AlertTargetRows.Read(Cases[at].Target, _masters, 0)).Message;

        Assert.Contains(says, message);
        Assert.DoesNotContain("me:", message);
    }

    [Theory]
    [InlineData("smtp://mail.example.com", "mail.example.com", 25)]
    [InlineData("smtps://mail.example.com/", "mail.example.com", 465)]
    [InlineData("smtp://mail.example.com:443", "mail.example.com", 443)]
    [InlineData("smtps://[::1]", "::1", 465)]
    public void Mail_server_should_get_the_port_of_its_scheme(string address, string host, int port)
        => Assert.Equal((host, port), (MailServer.Parse(address).Host, MailServer.Parse(address).Port));

    [Fact]
    public void Any_address_should_be_read_or_refused()
    {
        string[] pieces =
            ["smtp://", "smtps://", "https://", "a", ":", "25", "[", "]", "::1", "/", "?", "@", "é", " ", "%", "99999", ","];
        int accepted = 0;
        for (int seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            string address = pieces[seed % 3] + string.Concat(random.GetItems(pieces, random.Next(5)));
            Exception? error = Record.Exception(
                () => AlertTargetRows.Read((seed % 3 == 2 ? Chat : Mail) with { Address = address }, _masters, 0));
            Assert.True(error is null or AdminException, $"{address}: {error}");
            accepted += error is null ? 1 : 0;
        }

        Assert.InRange(accepted, 50, 1500);
    }

    [Fact]
    public void Row_should_hide_the_path_and_know_a_repeated_command()
    {
        Actors.Metadata.AlertTargetRow row = AlertTargetRows.Read(Chat, _masters, 1);

        Assert.Equal("https://chat.example.com", AlertTargetRows.Show(row).Address);
        Assert.True(AlertTargetRows.AreAlike(row, AlertTargetRows.Read(Chat, _masters, 2), _masters));
        Assert.False(AlertTargetRows.AreAlike(
            row, AlertTargetRows.Read(Chat with { Address = Chat.Address + "2" }, _masters, 1), _masters));
    }

    public void Dispose() => _masters.Dispose();
}
