using System.Globalization;
using System.Text.Json.Nodes;
using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Users;

namespace Predastore.Host.Tests.Client;

/// <summary>A list command prints all entries, however many pages the cluster needs for them.</summary>
public sealed class ListPagingSpecs : IDisposable
{
    private const int PageMax = 1000;

    private static readonly string[] Names = [.. Enumerable.Range(0, 2100).Select(number => $"name-{number:0000}")];

    private readonly CommandRunner _runner = RealDoor.Runner();

    public void Dispose() => _runner.Dispose();

    [Theory]
    [InlineData("user list", "Users", "UserName")]
    [InlineData("group list", "Groups", "GroupName")]
    [InlineData("group show --name staff", "Users", "UserName")]
    [InlineData("policy list", "Policies", "PolicyName")]
    [InlineData("key list", "AccessKeyMetadata", "AccessKeyId")]
    public async Task Identity_list_should_follow_the_marker_and_look_like_one_page(string command, string list, string field)
    {
        JsonObject result = JsonNode.Parse(await RunAsync(IamList(list, field), $"{command} --json"))!["result"]!.AsObject();

        Assert.Equal(Names, result[list]!.AsArray().Select(entry => (string)entry![field]!));
        Assert.Equal([list, "IsTruncated"], result.Select(pair => pair.Key));
        Assert.Equal("false", (string?)result["IsTruncated"]);
    }

    [Fact]
    public async Task Table_should_have_the_last_user()
        => Assert.Contains(Names[^1], await RunAsync(IamList("Users", "UserName"), "user list"), StringComparison.Ordinal);

    [Fact]
    public async Task Usage_should_have_all_buckets_and_each_account_once()
    {
        var nothing = new UsedAmount(0, 0, 0, 0, 0);
        AdminAction usage = QuotaActions.Usage.By((request, _) =>
        {
            string[] page = [.. Names.Where(name => string.CompareOrdinal(name, request.After) > 0).Take(PageMax)];
            return Task.FromResult(new UsageList(
                [.. page.Select(name => new BucketUsage(name, "1", nothing, null, false))],
                request.After is null ? [new AccountUsage("1", nothing, null)] : [], page[^1] == Names[^1] ? null : page[^1]));
        });

        JsonNode result = JsonNode.Parse(await RunAsync(usage, "usage --json"))!;

        Assert.Equal(Names, result["buckets"]!.AsArray().Select(bucket => (string)bucket!["name"]!));
        Assert.Single(result["accounts"]!.AsArray());
        Assert.Null(result["next"]);
    }

    // As the IAM API pages: 100 entries unless MaxItems says otherwise.
    private static AdminAction IamList(string list, string field) => IdentityActions.Read.By((call, _) =>
    {
        int Number(string name, string otherwise)
            => int.Parse(call.Parameters.GetValueOrDefault(name, otherwise), CultureInfo.InvariantCulture);
        int from = Number("Marker", "0"), end = Math.Min(Names.Length, from + Math.Min(Number("MaxItems", "100"), PageMax));
        var page = new JsonObject
        {
            [list] = new JsonArray([.. Names[from..end].Select(name => new JsonObject { [field] = name })]),
            ["IsTruncated"] = end < Names.Length ? "true" : "false",
        };
        if (end < Names.Length)
            page["Marker"] = $"{end}";
        return Task.FromResult(new IdentityAnswer(page));
    });

    private async Task<string> RunAsync(AdminAction action, string command)
    {
        await using RealDoor gateway = await RealDoor.StartAsync(action);
        string[] target = ["--endpoint", gateway.Address.ToString(), "--tls-ca", gateway.CaFile];
        Assert.Equal(0, await _runner.RunAsync(["admin", .. command.Split(' '), .. target]));
        return _runner.Out.ToString();
    }
}
