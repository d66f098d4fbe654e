using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Access;
using Predastore.Host.Tests.Config;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Xunit;

namespace Predastore.Host.Tests.Client;

/// <summary>Cluster management over HTTP, from the client of <c>s3d admin</c> to the action.</summary>
public sealed partial class AdminDoorSpecs
{
    internal static readonly AdminContract<EchoRequest, EchoAnswer> Echo = new(
        "test/echo", AdminEffect.Reads, EchoJson.Default.EchoRequest, EchoJson.Default.EchoAnswer, "Say the same.");

    internal static readonly AdminContract<EchoRequest, EchoAnswer> Change =
        Echo with { Name = "test/change", Effect = AdminEffect.Changes };

    private int _runs;

    [Fact]
    public async Task Action_should_get_its_request_and_give_its_answer()
    {
        await using RealDoor door = await StartAsync();

        EchoAnswer answer = await AskAsync(door.Target(RealDoor.Admin), Echo, "ä \" \\ 日本");

        Assert.Equal("ä \" \\ 日本", answer.Said);
    }

    [Fact]
    public async Task Whoever_may_not_ask_should_learn_nothing()
    {
        await using RealDoor door = await StartAsync();
        using HttpClient http = door.Client();
        var answers = new List<string>();
        foreach (string path in new[] { "/_/admin/test/echo", "/_/admin/no/such", "/_/admin/" })
        {
            answers.Add(await ShapeAsync(http, path, null));
            answers.Add(await ShapeAsync(http, path, RealDoor.Tenant));
            answers.Add(await ShapeAsync(http, path, RealDoor.Admin with { SecretAccessKey = "wrong" }));
            answers.Add(await ShapeAsync(http, path, RealDoor.Admin with { AccessKeyId = "AKIANOBODY" }));
            answers.Add(await ShapeAsync(http, path, RealDoor.Admin, unsignedBody: true));
        }

        Assert.Equal(answers[0], Assert.Single(answers.Distinct()));
        Assert.StartsWith("403 ", answers[0]);
        Assert.Contains("<Code>AccessDenied</Code>", answers[0]);
        Assert.Equal(0, _runs);

        // A signature for another region proves the key all the same.
        Assert.StartsWith("200 ", await ShapeAsync(http, "/_/admin/test/echo", RealDoor.Admin, region: "us-east-1"));
    }

    [Theory]
    [InlineData("", 200, 200)]
    [InlineData("admin = true", 403, 200)]
    public async Task Keys_of_a_cluster_file_should_manage_it_unless_it_names_others_for_that(string admin, int first, int second)
    {
        ClusterFile file = ClusterFile.Parse(
            $"{Sample.Three}\n\n[[auth]]\naccess_key_id = \"AKIAOPS\"\nsecret_access_key = \"0123456789abcdef\"\naccount_id = \"210987654321\"\n{admin}\n",
            "x.toml");
        await using RealDoor door = await StartAsync(RootAccounts.Of(file.Auths, file.Settings));
        using HttpClient http = door.Client();
        var answers = new List<int>();
        foreach (AuthEntry caller in file.Auths)
        {
            using HttpRequestMessage request = Request(door, "/_/admin/test/echo", caller, "{}");
            using HttpResponseMessage response = await http.SendAsync(request);
            answers.Add((int)response.StatusCode);
        }

        Assert.Equal([first, second], answers);
        Assert.Equal(answers.Count(status => status == 200), _runs);

        // What s3d itself signs with.
        Assert.Equal(file.Auths[answers.IndexOf(200)], StatusTarget.Resolve(file, new(), _ => null).Credentials);
    }

    [Theory]
    [InlineData("""{"say":"b"}""")]
    [InlineData("")]
    public async Task Body_other_than_the_signed_one_should_not_run(string sent)
    {
        await using RealDoor door = await StartAsync();
        using HttpClient http = door.Client();
        using HttpRequestMessage request = Request(door, "/_/admin/test/echo", RealDoor.Admin, """{"say":"a"}""");
        request.Content = new StringContent(sent);

        using HttpResponseMessage response = await http.SendAsync(request);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("XAmzContentSHA256Mismatch", await response.Content.ReadAsStringAsync());
        Assert.Equal(0, _runs);
    }

    [Theory]
    [InlineData("GET", "/_/admin/test/change", "", 400, "POST")]
    [InlineData("PUT", "/_/admin/test/echo", "", 400, "POST or GET")]
    [InlineData("GET", "/_/admin/test/echo?say=a", "", 400, "takes no query string")]
    [InlineData("POST", "/_/admin/test/echo", "{", 400, "is not valid for this action")]
    [InlineData("POST", "/_/admin/test/echo", "null", 400, "null")]
    [InlineData("POST", "/_/admin/test/nothing", "", 404, "test/change, test/echo")]
    [InlineData("POST", "/_/admin/test/change", "", 409, "not now")]
    public async Task Refusal_should_be_one_line_and_a_status(string method, string path, string body, int status, string expected)
    {
        await using RealDoor door = await StartAsync();
        using HttpClient http = door.Client();
        using HttpRequestMessage request = Request(door, path, RealDoor.Admin, body, method);

        using HttpResponseMessage response = await http.SendAsync(request);

        Assert.Equal(status, (int)response.StatusCode);
        AdminError error = JsonSerializer.Deserialize(await response.Content.ReadAsStringAsync(), AdminErrorJson.Default.AdminError)!;
        Assert.Contains(expected, error.Message);
    }

    [Fact]
    public async Task Client_should_say_a_refusal_and_ask_no_other_node()
    {
        await using RealDoor refusing = await StartAsync();
        await using RealDoor other = await StartAsync();
        StatusTarget target = new([refusing.Address, other.Address], refusing.CaFile, RealDoor.Region, RealDoor.Admin);

        StartupException error = await Assert.ThrowsAsync<StartupException>(() => AskAsync(target, Change, "x"));

        Assert.Equal((ExitCode.Refused, "not now"), (error.ExitCode, error.Message));
        Assert.Equal(1, _runs);
    }

    [Fact]
    public async Task Client_should_ask_the_next_node_where_one_is_gone()
    {
        await using RealDoor door = await StartAsync();

        EchoAnswer answer = await AskAsync(door.Target(RealDoor.Admin, new Uri("https://127.0.0.1:1")), Echo with { Effect = AdminEffect.Changes }, "hello");

        Assert.Equal("hello", answer.Said);
    }

    private static Task<EchoAnswer> AskAsync(StatusTarget target, AdminContract<EchoRequest, EchoAnswer> action, string say)
        => new AdminClient(TimeProvider.System).RunAsync(
            target, action, new EchoRequest(say), AdminClient.ActionTimeout, CancellationToken.None);

    private static HttpRequestMessage Request(RealDoor door, string path, AuthEntry caller, string body, string method = "POST", string region = RealDoor.Region)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body);
        var request = new HttpRequestMessage(new HttpMethod(method), new Uri(door.Address, path));
        if (method != "GET")
            request.Content = new ByteArrayContent(bytes);
        RequestSigner.Sign(request, caller.AccessKeyId, caller.SecretAccessKey, region, TimeProvider.System.GetUtcNow(), bytes);
        return request;
    }

    /// <summary>Status and document, without what names the request.</summary>
    private static async Task<string> ShapeAsync(
        HttpClient http, string path, AuthEntry? caller, string region = RealDoor.Region, bool unsignedBody = false)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(http.BaseAddress!, path)) { Content = new StringContent("{}") };
        if (caller is not null)
            RequestSigner.Sign(request, caller.AccessKeyId, caller.SecretAccessKey, region, TimeProvider.System.GetUtcNow(), "{}"u8);
        if (unsignedBody)
        {
            request.Headers.Remove("x-amz-content-sha256");
            request.Headers.Add("x-amz-content-sha256", "UNSIGNED-PAYLOAD");
        }

        using HttpResponseMessage response = await http.SendAsync(request);
        return $"{(int)response.StatusCode} " + Named().Replace(await response.Content.ReadAsStringAsync(), "");
    }

    private Task<RealDoor> StartAsync() => RealDoor.StartAsync(Actions());

    private Task<RealDoor> StartAsync(FixedAccounts accounts) => RealDoor.StartAsync(accounts, Actions());

    private AdminAction[] Actions() =>
    [
        Echo.By((request, _) =>
        {
            _runs++;
            return Task.FromResult(new EchoAnswer(request.Say));
        }),
        Change.By((_, _) =>
        {
            _runs++;
            throw new AdminException(AdminFault.Refused, "not now");
        }),
    ];

    [GeneratedRegex("<(Resource|RequestId|HostId)>.*?</\\1>")]
    private static partial Regex Named();

    internal sealed record EchoRequest(string? Say);

    internal sealed record EchoAnswer(string? Said);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(EchoRequest))]
    [JsonSerializable(typeof(EchoAnswer))]
    internal sealed partial class EchoJson : JsonSerializerContext;
}
