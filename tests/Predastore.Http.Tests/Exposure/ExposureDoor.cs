using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Migration;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Exposure;

/// <summary>A new store with two gateways for each test, and the admin actions for public access.</summary>
public abstract class ExposureDoor : IAsyncLifetime
{
    protected static readonly (string, string) PublicRead = ("x-amz-acl", "public-read");

    protected IamDoor Iam { get; } = new();

    protected WireDoor Door => Iam.Door;

    /// <summary>What every remote says when it is asked whether it is a MinIO.</summary>
    protected bool? IsMinio { get; set; }

    public Task InitializeAsync() => Iam.InitializeAsync();

    public Task DisposeAsync() => Iam.DisposeAsync();

    protected static string Block(string flag)
        => $"<PublicAccessBlockConfiguration><{flag}>true</{flag}></PublicAccessBlockConfiguration>";

    protected Task<TAnswer> AskAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request)
        => new PublicAccessAdmin(Door.Gate, new Origins(Door.Gate, IsMinio)).Actions()
            .Concat(new IdentityAdmin(Door.Gate, WireDoor.Main.Account.Id).Actions()).AskAsync(action, request);

    /// <summary>Sends a request that must succeed, as the owner.</summary>
    protected Task<RawAnswer> DoneAsync(string method, string target, string body = "", params (string, string)[] headers)
        => (Call(WireDoor.Main, method, target, body) with { Headers = headers }).DoneAsync();

    protected async Task<int> AnonymousAsync(string target, WireDoor? at = null)
        => (await Call(null, "GET", target, "", at).SendAsync()).Status;

    protected S3Call Call(AccessKey? key, string method, string target, string body = "", WireDoor? at = null)
        => (at ?? Door).Call(method, target.Split('?')[0], Encoding.UTF8.GetBytes(body)) with
        {
            Key = key,
            Query = target.Split('?') is [_, var query] ? query.Split('&') : [],
        };

    protected Task<CommandResult> ExecuteAsync(Command command) => Door.Store.MustAsync(command);

    /// <summary>Writes the row of an empty version, without the checks of the gateway.</summary>
    protected Task<CommandResult> PlantAsync(string bucket, string key, string acl) => ExecuteAsync(new()
    {
        PutVersion = new PutVersion
        {
            Bucket = bucket,
            Version = new VersionRow
            {
                Key = key,
                Owner = WireDoor.Main.Account.Id,
                Etag = "d41d8cd98f00b204e9800998ecf8427e",
                Attributes = new Attributes { Acl = acl },
            },
        },
    });

    protected async Task<string[]> AuditAsync()
        => [.. (await AskAsync(IdentityActions.Audit, new AuditQuestion { Limit = 100 })).Entries
            .Select(entry => $"{entry.Action} {entry.Target}")];

    private sealed class Origins(Gate gate, bool? isMinio) : IMinioOrigins
    {
        public Task<bool?> IsMinioAsync(RemoteRow remote, CancellationToken cancel) => Task.FromResult(isMinio);

        public NarrowedPolicy? Narrow(string? bucket, string stored) => new MinioOrigins(gate).Narrow(bucket, stored);
    }
}
