using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>The door with an empty account for each test class, and calls of the IAM and STS APIs.</summary>
public sealed class IamDoor : IAsyncLifetime
{
    private static readonly string[] OfSts = ["GetCallerIdentity", "GetSessionToken", "AssumeRole"];
    private readonly Dictionary<string, string> _tokens = [];
    private WireDoor? _door;
    private WireDoor? _other;

    /// <summary>The clock of the door.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The actions of its admin API; null for those of quotas.</summary>
    public Func<Gate, IEnumerable<AdminAction>>? Actions { get; init; }

    public WireDoor Door => _door!;

    /// <summary>The door of another node of the same cluster.</summary>
    public WireDoor Other => _other!;

    public async Task InitializeAsync()
    {
        _door = await WireDoor.StartAsync(
            time: Time,
            change: options => options with { Admin = gate => new(Actions?.Invoke(gate) ?? new QuotaAdmin(gate).Actions()) });
        _other = await WireDoor.StartAsync(beside: _door);
    }

    public async Task DisposeAsync()
    {
        if (_other is not null)
            await _other.DisposeAsync();
        if (_door is not null)
            await _door.DisposeAsync();
    }

    /// <summary>Sends a call.</summary>
    /// <param name="caller">Who signs it.</param>
    /// <param name="action">Its action, with parameters as NAME=VALUE.</param>
    /// <param name="parameters">Its parameters.</param>
    public async Task<IamReply> SendAsync(AccessKey caller, string action, params (string Name, string Value)[] parameters)
    {
        string form = string.Join('&', parameters.Prepend(("Action", action)).Select(pair => $"{pair.Item1}={Uri.EscapeDataString(pair.Item2)}"));
        S3Call call = Door.Call("POST", "/", Encoding.UTF8.GetBytes(form)) with
        {
            Key = caller, Service = OfSts.Contains(action) ? "sts" : "iam",
            Headers = [("Content-Type", "application/x-www-form-urlencoded"), .. Token(caller)],
        };
        RawAnswer answer = await call.SendAsync();
        return new IamReply(answer.Status, XDocument.Parse(answer.Body).Root!);
    }

    /// <summary>Sends a call that must succeed, as the root of the account.</summary>
    public async Task<IamReply> DoneAsync(string action, params (string Name, string Value)[] parameters)
    {
        IamReply reply = await SendAsync(WireDoor.Main, action, parameters);
        Assert.True(reply.Status == 200, $"{action}: {reply.Status} {reply.Document}");
        return reply;
    }

    /// <summary>What only an administrator of the cluster may do.</summary>
    public async Task<JsonObject> AdminAsync(string action, params (string Name, string Value)[] parameters)
    {
        var admin = new IdentityAdmin(Door.Gate, WireDoor.Main.Account.Id);
        var call = new IdentityCall { Action = action, Parameters = parameters.ToDictionary(pair => pair.Name, pair => pair.Value) };
        return (await admin.Actions().AskAsync(IdentityActions.Change, call)).Result;
    }

    /// <summary>Makes a user with a key.</summary>
    public async Task<AccessKey> UserAsync(string name)
    {
        await DoneAsync("CreateUser", ("UserName", name));
        IamReply key = await DoneAsync("CreateAccessKey", ("UserName", name));
        return new AccessKey(key["AccessKeyId"], key["SecretAccessKey"], WireDoor.Main.Account);
    }

    /// <summary>The key of a session.</summary>
    public AccessKey Session(IamReply reply)
    {
        _tokens[reply["AccessKeyId"]] = reply["SessionToken"];
        return new AccessKey(reply["AccessKeyId"], reply["SecretAccessKey"], WireDoor.Main.Account);
    }

    /// <summary>Status and code of an S3 request.</summary>
    public async Task<string> S3Async(AccessKey caller, string method, string path, string body = "", WireDoor? at = null)
    {
        RawAnswer answer = await ((at ?? Door).Call(method, path, Encoding.UTF8.GetBytes(body)) with
        {
            Key = caller, Headers = Token(caller),
        }).SendAsync();
        return answer.Status < 300 ? $"{answer.Status}" : $"{answer.Status} {answer.Code}";
    }

    /// <summary>The header with the token of a session; none for another key.</summary>
    public (string Name, string Value)[] Token(AccessKey caller)
        => _tokens.TryGetValue(caller.Id, out string? token) ? [("x-amz-security-token", token)] : [];

    /// <summary>A policy of one statement.</summary>
    public static string Policy(string effect, string action, string resource)
        => $$"""{"Version": "2012-10-17", "Statement": [{"Effect": "{{effect}}", "Action": "{{action}}", "Resource": "{{resource}}"}]}""";
}

/// <summary>What an API answered.</summary>
public sealed record IamReply(int Status, XElement Document)
{
    /// <summary>Text of the first element of that name; "" if there is none.</summary>
    public string this[string name] => Document.Descendants().FirstOrDefault(element => element.Name.LocalName == name)?.Value ?? "";

    /// <summary>Texts of all elements of that name.</summary>
    public string[] All(string name) => [.. Document.Descendants().Where(element => element.Name.LocalName == name).Select(element => element.Value)];
}
