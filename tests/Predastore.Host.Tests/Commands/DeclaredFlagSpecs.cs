using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Predastore.Host.Client;
using Predastore.Host.Commands.Admin;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Commands;

/// <summary>The flags that the admin actions declare.</summary>
public sealed class DeclaredFlagSpecs : FolderSpecs
{
    private const string Ldap = "ldap set --url u --user-base b --user-filter f";

    [Theory]
    [InlineData("quota/set", "--bucket a --bytes 1KiB --objects 7", "bucket=a bytes=1024 objects=7")]
    [InlineData("code/set", "--data 2 --parity 1 --fewer", "data=2 parity=1 acceptFewer=true")]
    [InlineData("storage/drain", "--id 3 4 --id 5", "ids=[3,4,5]")]
    [InlineData("events/waiting", "--name a", "name=a limit=20")]
    [InlineData("events/skip", "--name a --through 18446744073709551615", "through=18446744073709551615")]
    [InlineData("remote/set", "--name a --deletes false --bytes-per-second none", "deletes=false bytesPerSecond=0 proxy=")]
    [InlineData("remote/set", "--name a --secret-file FILE --proxy none", "deletes= secret=secret proxy.address=none")]
    [InlineData("remote/accept", "--name a --ahead-until 2030-01-31T12:00Z", "aheadUntil=2030-01-31T12:00:00+00:00")]
    [InlineData("ldap/set", "--url u --user-base b --user-filter f --sync-interval 2m", "configuration.syncSeconds=120")]
    [InlineData("ldap/set", "--url u --user-base b --user-filter f", "configuration.syncSeconds=300 configuration.tls=verify")]
    [InlineData("site/switch", "--drain-seconds 2m", "drainSeconds=120 force=false")]
    public async Task Flags_should_fill_the_request(string name, string words, string expected)
    {
        string file = Temp.Write("file", " secret\n");
        AdminContract action = AdminContracts.All.Single(one => one.Name == name);
        var declared = new RequestOptions(action, TimeProvider.System);
        var command = new Command("verb");
        foreach (Option option in declared.Options)
            command.Options.Add(option);

        ParseResult result = command.Parse([.. words.Split(' ').Select(word => word == "FILE" ? file : word)]);

        Assert.Empty(result.Errors);
        var numbersOnly = new NameLookup(null!, TimeProvider.System, CancellationToken.None);
        JsonNode? request = JsonSerializer.SerializeToNode(
            await declared.ReadAsync<object>(result, numbersOnly), action.RequestForm);
        Assert.All(expected.Split(' ').Select(pair => pair.Split('=')), pair => Assert.Equal(
            pair[1], string.Concat($"{pair[0].Split('.').Aggregate(request, (node, key) => node![key])}".Split())));
    }

    [Theory]
    [InlineData(Ldap + " --skip-test --bind-dn d --bind-password-file FILE", "is empty")]
    [InlineData(Ldap + " --tls ", "--tls")]
    [InlineData("migrate finish --remote old --timeout 5", "--timeout requires --wait")]
    [InlineData("replication verify --timeout 5m --wait false --config none.toml", "--timeout requires --wait")]
    [InlineData("migrate limit --remote old --bytes-per-second 0", "or none")]
    public async Task Wrong_value_should_be_a_usage_error(string line, string text)
    {
        string blank = Temp.Write("blank", "  \r\n");
        using var runner = new CommandRunner();
        (runner.Environment["AWS_ACCESS_KEY_ID"], runner.Environment["AWS_SECRET_ACCESS_KEY"]) = ("id", "secret");
        string[] words = [.. line.Split(' ').Select(word => word == "FILE" ? blank : word)];

        string error = await runner.FailAsync(ExitCode.Usage, ["admin", .. words, "--endpoint", "http://127.0.0.1:1"]);

        Assert.Contains(text, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_paged_list_should_have_a_cursor() => Assert.All(
        AdminContracts.All.Where(action => action.PagedList is not null), action =>
        {
            var answer = (JsonTypeInfo)action.GetType().GetProperty("Answer")!.GetValue(action)!;
            Assert.Contains(action.RequestForm.Properties, one => one.Name == "after");
            Assert.Contains(answer.Properties, one => one.Name == "next");
            Assert.Contains(answer.Properties, one => one.Name == action.PagedList);
        });
}
