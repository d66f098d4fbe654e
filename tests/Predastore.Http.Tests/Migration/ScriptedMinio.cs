using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Remotes;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Remotes.RemoteStoreSpecs;
using static Predastore.Http.Tests.Remotes.ScriptedStore;

namespace Predastore.Http.Tests.Migration;

/// <summary>A MinIO with users and the empty bucket "photos", and a gateway that knows it as the remote "old".</summary>
internal sealed class ScriptedMinio : IAsyncDisposable
{
    private const string Server = "Server: MinIO";

    private readonly MinioExport _export = new();
    private readonly ScriptedStore _store;

    private ScriptedMinio() => _store = new ScriptedStore(Respond);

    /// <summary>The files of its export of identities.</summary>
    public Dictionary<string, string> Iam => _export.Iam;

    /// <summary>The files of its export of the bucket.</summary>
    public Dictionary<string, string> Settings { get; } = new() { ["quota.json"] = "{}" };

    public string Created { get; set; } = "2025-01-01T00:00:00.000Z";

    /// <summary>Requests with this text get 403.</summary>
    public string[] Denied { get; set; } = [];

    public WireDoor Door { get; private set; } = null!;

    public AdminAction[] Actions { get; private set; } = [];

    public static async Task<ScriptedMinio> StartAsync()
    {
        var minio = new ScriptedMinio { Door = await WireDoor.StartAsync() };
        var peers = new ReplicationPeers(minio.Door.Gate.Masters, minio.Door.Gate.Time);
        minio.Actions =
        [
            .. new RemoteAdmin(minio.Door.Gate, peers.TestKeyAsync).Actions(),
            .. new IdentityAdmin(minio.Door.Gate, WireDoor.Main.Account.Id).Actions(),
            .. MigrationAdmins.Of(minio.Door.Gate, WireDoor.Main.Account.Id),
        ];
        var remote = new RemoteChange("old", minio._store.Address, "key", "secret") { PlainHttp = true, SkipTest = true };
        await minio.Actions.AskAsync(RemoteActions.Set, remote);
        return minio;
    }

    public Task<MigrationStarted> MigrateAsync(bool replace = false, string? root = null)
        => Actions.AskAsync(MigrationActions.Start, new MigrationStart("old") { Replace = replace, RootUser = root });

    public Task<MigrationStatus> CutOverAsync(bool keepsDifferences = false)
        => Actions.AskAsync(MigrationActions.Cut, new MigrationCutover("old") { KeepDifferences = keepsDifferences });

    public async Task<BucketRow> BucketAsync()
        => (await Door.Store.QueryAsync(new Query { GetBucket = new() { Name = "photos" } }, default)).Bucket;

    /// <summary>The status with which the gateway lists the bucket for a key, or for an anonymous caller.</summary>
    public async Task<int> ListAsync(string? key, string? secret = null)
    {
        S3Call call = Door.Call("HEAD", "/photos");
        return (await (key is null
            ? call with { Proof = Proof.None }
            : call with { Key = new AccessKey(key, secret ?? $"secret-of-{key}", WireDoor.Main.Account) }).SendAsync()).Status;
    }

    public async ValueTask DisposeAsync()
    {
        await Door.DisposeAsync();
        _store.Dispose();
        _export.Dispose();
    }

    private static string Zip(string path) => Answer(200, Encoding.Latin1.GetString(File.ReadAllBytes(path)), Server);

    private string Respond(string head) => head.Split(' ')[1] switch
    {
        var target when Denied.Any(target.Contains) => Error(403, "AccessDenied"),
        _ when head.StartsWith("HEAD", StringComparison.Ordinal) => Answer(404, "", Server),
        "/" => Answer(200, "<ListAllMyBucketsResult><Buckets><Bucket><Name>photos</Name>"
            + $"<CreationDate>{Created}</CreationDate></Bucket></Buckets></ListAllMyBucketsResult>", Server),
        "/minio/admin/v3/export-iam" => Zip(_export.WriteIam()),
        _ when Asks(head, "bucket") => Zip(_export.Write(
            "buckets.zip", [.. Settings.Select(file => ($"photos/{file.Key}", Encoding.UTF8.GetBytes(file.Value)))])),
        _ when Asks(head, "max-keys") => Answer(200, Page()),
        _ => Error(501, "NotImplemented"),
    };
}
