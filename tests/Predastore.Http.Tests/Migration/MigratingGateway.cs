using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Actors.Transfers;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>A gateway with one bucket that is migrated from a model of a source. Its jobs run only when a test says so.</summary>
internal sealed class MigratingGateway : IAsyncDisposable
{
    public const long OldMs = 1_600_000_000_123;

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private MigrationService _mover = null!;
    private int _calls;

    private MigratingGateway() => Way = new ModelMigrationSource(Old, () =>
    {
        Interlocked.Increment(ref _calls);
        return IsAway ? throw new RemoteStoreException(RemoteStoreFault.Unusable, "10.0.0.1 is away.") : Task.CompletedTask;
    });

    public SourceBuckets Old { get; } = new();

    public ModelMigrationSource Way { get; }

    /// <summary>Takes the place of the model, if it is set before the first job runs.</summary>
    public IMigrationSource? Source { get; set; }

    public bool IsAway { get; set; }

    /// <summary>Requests to the source.</summary>
    public int Calls => _calls / 2;

    public DateTimeOffset Now => _time.GetUtcNow();

    public WireDoor Door { get; private set; } = null!;

    public AmazonS3Client S3 { get; private set; } = null!;

    public string Bucket { get; private set; } = "";

    public static async Task<MigratingGateway> StartAsync(
        bool objectLock = false, bool currentOnly = false, ITransferNodes? nodes = null)
    {
        var moving = new MigratingGateway();
        moving.Door = await WireDoor.StartAsync(change: options => options with
        {
            Store = (moving._mover = new MigrationService(options.Store, _ => moving.Source ?? moving.Way, moving._time, nodes))
                .Store,
            AllowsKeysOverHttp = true,
        });
        moving.Door.Store.NowMs = () => moving._time.GetUtcNow().ToUnixTimeMilliseconds();
        (moving.S3, moving.Bucket) = (moving.Door.AsMain(), await moving.Door.BucketAsync(objectLock));
        await moving.Door.Store.ExecuteAsync(new Command { PutRemote = new RemoteRow { Name = "old" } }, default);
        var start = new ChangeMove { Start = "old", CurrentOnly = currentOnly };
        Assert.Equal(ResultCode.ResultOk, (await moving.ChangeAsync(start)).Code);
        return moving;
    }

    /// <summary>Writes to the source: one text for each part, and none for a delete marker.</summary>
    public SourceEntry PutInSource(string key, bool isNull, params string[] parts)
        => Old.Put(Bucket, key, isNull, OldMs, [.. parts.Select(Encoding.UTF8.GetBytes)]);

    public Task<CommandResult> ChangeAsync(ChangeMove change)
        => Door.Store.ExecuteAsync(new Command { ChangeMove = new ChangeMove(change) { Bucket = Bucket } }, default);

    public Task CutAsync() => ChangeAsync(new ChangeMove { Cut = true });

    public async Task<MigrationRow> RowAsync() => (await ReportAsync()).Moves[0];

    public async Task<MigrationPage> ReportAsync()
        => (await Door.Store.QueryAsync(new Query { ListMoveNotes = new ListMoveNotes { Bucket = Bucket } }, default)).Moves;

    public Task WalkAsync() => RoundAsync(0);

    public Task FillAsync() => RoundAsync(1);

    public void Pass(TimeSpan time) => _time.Advance(time);

    /// <summary>Cuts, asks for the end, and runs both jobs often enough for it.</summary>
    public async Task<MigrationRow> FinishAsync(bool drop = false, bool accept = false)
    {
        await ChangeAsync(new ChangeMove { Cut = true, Finish = true, Drop = drop, Accept = accept });
        for (int i = 0; i < 10; i++)
        {
            await WalkAsync();
            await FillAsync();
        }

        return await RowAsync();
    }

    public async Task<string> GetAsync(string key, string? id = null, ByteRange? range = null)
    {
        using GetObjectResponse answer = await S3.GetObjectAsync(
            new GetObjectRequest { BucketName = Bucket, Key = key, VersionId = id, ByteRange = range });
        return await new StreamReader(answer.ResponseStream).ReadToEndAsync();
    }

    public Task<PutObjectResponse> PutAsync(string key, string text, string? ifNoneMatch = null)
        => S3.PutObjectAsync(
            new PutObjectRequest { BucketName = Bucket, Key = key, ContentBody = text, IfNoneMatch = ifNoneMatch });

    public async Task<List<S3ObjectVersion>> VersionsAsync()
        => await S3.Paginators.ListVersions(new ListVersionsRequest { BucketName = Bucket, MaxKeys = 700 }).Responses
            .SelectMany(page => page.Versions ?? []).ToListAsync();

    public ValueTask DisposeAsync() => Door.DisposeAsync();

    private async Task RoundAsync(int job)
    {
        Pass(TimeSpan.FromSeconds(10));
        await _mover.Jobs[job].Round(new JobRound(default));
    }
}
