using System.Net.Sockets;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>Callers who lose a key or a permission while their request runs.</summary>
public sealed class CallDispatcherSpecs : IAsyncLifetime
{
    // The caller is in the first account. So a change of the second one cannot conflict with their revocation by itself.
    private const string SetQuota = "quota/set {'account':'222222222222','bytes':1000}";
    private const string Continue = "HTTP/1.1 100 Continue\r\n\r\n";

    private static readonly TimeSpan Timeout = WaitLimit.Seconds(20);
    private static readonly AccessKey Ann = new("ann-key", "the-secret-of-ann", WireDoor.Main.Account);

    private readonly TaskCompletionSource _streaming = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IamDoor _door;

    public CallDispatcherSpecs() => _door = new IamDoor
    {
        Actions = gate =>
        [
            .. new IdentityAdmin(gate, MainAccount).Actions(), .. new QuotaAdmin(gate).Actions(),
            BackupActions.Metadata.By(async (_, output, cancel) =>
            {
                await output.WriteAsync(new byte[1], cancel);
                _streaming.SetResult();
                await Task.Delay(-1, cancel);
            }),
        ],
    };

    public static TheoryData<string, string> Revocations
    {
        get
        {
            TheoryData<string, string> all = [];
            foreach (string request in (string[])
            [
                SetQuota, "AddUser UserName=late", "mc PUT add-user?accessKey=late {'secretKey':'a-long-secret'}",
                "iam CreateUser UserName=late",
            ])
            {
                all.Add(request, "RemoveUser UserName=ann");
                all.Add(request, "RevokePolicy UserName=ann PolicyName=ClusterAdministrator");
                all.Add(request, "ImportAccessKey UserName=ann AccessKeyId=ann-key SecretAccessKey=another-secret");
            }

            return all;
        }
    }

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        await _door.RequireAsync(
            $"SetUser UserName=ann AccessKeyId={Ann.Id} SecretAccessKey={Ann.Secret} Policies.member.1=ClusterAdministrator");
    }

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task Caller_should_be_authorized_after_the_body_has_arrived(string request, string revocation)
    {
        // At this level the state machine does not help.
        _door.Door.Store.FeatureLevel = Feature.AuthorizedCommands - 1;
        S3Call call = _door.Request(Ann, request) with { Unsigned = [("Expect", "100-continue")] };
        using var limit = new CancellationTokenSource(Timeout);
        using var client = new TcpClient();
        await client.ConnectAsync(_door.Door.Plain, limit.Token);
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(call.Head), limit.Token);
        byte[] interim = new byte[Continue.Length];
        await client.GetStream().ReadExactlyAsync(interim, limit.Token);
        Assert.Equal(Continue, Encoding.Latin1.GetString(interim));
        await _door.RequireAsync(revocation);
        int commands = _door.Door.Store.Commands;

        await client.GetStream().WriteAsync(call.Body, limit.Token);

        Assert.Equal(403, (await RawHttp.ReadAsync(client.GetStream(), isHead: false, limit.Token)).Status);
        Assert.Equal(commands, _door.Door.Store.Commands);
    }

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task Change_should_not_commit_after_a_revocation(string request, string revocation)
    {
        // The other node does not wait for the turn of the account.
        _door.Door.Store.BeforeCommand = () => AtOtherNodeAsync(revocation);

        Assert.Equal(403, (await _door.Request(Ann, request).SendAsync()).Status);

        Assert.DoesNotContain("/ann", string.Join(' ', (await AuditAsync()).Select(row => row.Who)));
    }

    [Theory]
    [InlineData(SetQuota, "AddUser UserName=bob")]
    [InlineData(SetQuota, "GrantRights UserName=ann MayRead.member.1=photos")]
    [InlineData("iam CreateUser UserName=late", "GrantRights UserName=ann MayRead.member.1=photos")]
    public async Task Change_should_commit_once_after_an_identity_change_that_leaves_its_permission(string request, string other)
    {
        _door.Door.Store.BeforeCommand = () => AtOtherNodeAsync(other);

        Assert.Equal(200, (await _door.Request(Ann, request).SendAsync()).Status);

        Assert.Single(await AuditAsync(), row => row.Who.EndsWith("/ann", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Stream_should_end_when_its_caller_loses_the_permission()
    {
        using HttpClient client = _door.Door.Client();
        S3Call call = _door.Door.Call("GET", "/_/admin/backup/metadata") with { Key = Ann, Host = _door.Door.Https.Authority };
        using HttpRequestMessage request = call.ToMessage(new Version(1, 1));
        Task<HttpResponseMessage> backup = client.SendAsync(request);
        await _streaming.Task.WaitAsync(Timeout);

        await _door.RequireAsync("RevokePolicy UserName=ann PolicyName=ClusterAdministrator");

        await Assert.ThrowsAsync<HttpRequestException>(() => backup);
    }

    private async Task<IEnumerable<AuditRow>> AuditAsync()
        => (await _door.Door.Store.QueryAsync(new Query { ListAudit = new() { Limit = 100 } }, default)).Audit;

    private async Task AtOtherNodeAsync(string line)
    {
        CallerScope.Leave();
        string[] words = line.Split(' ');
        await new IdentityAdmin(_door.Other.Gate, MainAccount).Actions().AskAsync(
            IdentityActions.Change,
            new IdentityCall { Action = words[0], Parameters = Form(words[1..]).ToDictionary() });
    }
}
