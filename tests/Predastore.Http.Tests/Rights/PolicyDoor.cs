using System.Text;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>A bucket of the main account whose policy and other rules tests set.</summary>
public sealed class PolicyDoor : IAsyncLifetime
{
    public const string Bucket = "guarded";
    public const string Key = "k";

    private WireDoor? _door;

    public WireDoor Door => _door!;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync();
        Assert.Equal(200, (await Door.Call("PUT", $"/{Bucket}").SendAsync()).Status);
    }

    public async Task DisposeAsync()
    {
        if (_door is not null)
            await _door.DisposeAsync();
    }

    /// <summary>A call on the bucket (no key) or an object in it.</summary>
    public S3Call Call(AccessKey? caller, string method, string key = "", string query = "", string body = "", params (string, string)[] headers)
        => Door.Call(method, key.Length == 0 ? $"/{Bucket}" : $"/{Bucket}/{key}", Encoding.UTF8.GetBytes(body)) with
        {
            Key = caller, Query = query.Length == 0 ? [] : query.Split('&'), Headers = headers,
        };

    /// <summary>Status and code of a call.</summary>
    public async Task<(int Status, string Code)> AskAsync(
        AccessKey? caller, string method, string key = "", string query = "", string body = "", params (string, string)[] headers)
    {
        RawAnswer answer = await Call(caller, method, key, query, body, headers).SendAsync();
        return (answer.Status, answer.Code);
    }

    /// <summary>Does as the owner what must succeed.</summary>
    public Task<RawAnswer> DoneAsync(string method, string key = "", string query = "", string body = "", params (string, string)[] headers)
        => Call(WireDoor.Main, method, key, query, body, headers).DoneAsync();

    /// <summary>Gives the bucket a policy of these statements; none takes it away.</summary>
    public Task SetPolicyAsync(params string[] statements) => statements.Length == 0
        ? DoneAsync("DELETE", query: "policy")
        : DoneAsync("PUT", query: "policy", body: $$"""{"Version": "2012-10-17", "Statement": [{{string.Join(", ", statements)}}]}""");

    /// <summary>A statement for everybody on the bucket and all in it.</summary>
    public static string Statement(string effect, string actions, string more = "")
        => $$"""{"Effect": "{{effect}}", "Principal": "*", "Action": ["{{actions.Replace(",", "\", \"", StringComparison.Ordinal)}}"], "Resource": ["arn:aws:s3:::{{Bucket}}", "arn:aws:s3:::{{Bucket}}/*"]{{more}}}""";
}
