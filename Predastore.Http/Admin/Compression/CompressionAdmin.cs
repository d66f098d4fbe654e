using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Compression;

/// <summary>The actions of the area <c>compression</c>.</summary>
public sealed class CompressionAdmin(Gate gate, Actors.Nodes.NodeMaintenance maintenance)
{
    private readonly AdminRows _rows = new(gate, Feature.Compression, "compression");
    private ClusterView? _lastView;

    public IEnumerable<AdminAction> Actions() =>
    [
        CompressionActions.Status.By(StatusAsync),
        CompressionActions.Set.By(SetAsync),
        CompressionActions.Estimate.By(EstimateAsync),
        CompressionActions.Convert.By(ConvertAsync),
        CompressionActions.Cancel.By(CancelAsync),
    ];

    private async Task<CompressionStatus> StatusAsync(CancellationToken cancel)
    {
        QueryResult rows = await _rows.QueryAsync(new Query { GetCluster = new() }, cancel);
        ILookup<BucketCompression, string> buckets = await new Query { ListBuckets = new() { Brief = true } }
            .PagesAsync(next => _rows.QueryAsync(next, cancel)).SelectMany(page => page.Buckets)
            .ToLookupAsync(bucket => bucket.Compression, bucket => bucket.Name, cancellationToken: cancel);
        return new CompressionStatus(
            rows.Counters.Compresses,
            [.. buckets[BucketCompression.CompressionOn]], [.. buckets[BucketCompression.CompressionOff]],
            ConversionStatus.Of(_lastView = ClusterView.From(rows, _lastView), maintenance.TakesWrites));
    }

    private async Task<CompressionStatus> SetAsync(CompressionChange change, CancellationToken cancel)
    {
        BucketCompression mode = change switch
        {
            { Mode: "on" } => BucketCompression.CompressionOn,
            { Mode: "off" } => BucketCompression.CompressionOff,
            { Mode: "default", Bucket: not null } => BucketCompression.CompressionDefault,
            _ => throw new AdminException(AdminFault.Invalid, "The mode must be on or off. A bucket can also have default."),
        };
        Command command = await FindAsync(change.Bucket, cancel) is { } bucket
            ? new Command { UpdateBucket = new() { Name = bucket.Name, Compression = mode } }
            : new Command { ChangeCompression = new() { Default = mode == BucketCompression.CompressionOn } };
        await _rows.ChangeAsync(command, $"{TargetOf(change.Bucket)}: {change.Mode}", cancel);
        return await StatusAsync(cancel);
    }

    private async Task<ConversionEstimate> EstimateAsync(ConversionRequest request, CancellationToken cancel)
        => await maintenance.EstimateConversionAsync(await ScopeOfAsync(request, cancel), cancel);

    private async Task<CompressionStatus> ConvertAsync(ConversionRequest request, CancellationToken cancel)
    {
        var start = new ChangeCompression { Convert = (await ScopeOfAsync(request, cancel))?.Name ?? "" };
        await _rows.ChangeAsync(new Command { ChangeCompression = start }, TargetOf(request.Bucket), cancel);
        return await StatusAsync(cancel);
    }

    private async Task<CompressionStatus> CancelAsync(CancellationToken cancel)
    {
        await _rows.ChangeAsync(new Command { ChangeCompression = new() { Cancel = true } }, "store", cancel);
        return await StatusAsync(cancel);
    }

    private async Task<BucketRow?> ScopeOfAsync(ConversionRequest request, CancellationToken cancel)
        => request.Bucket is null && await StatusAsync(cancel) is { OnByDefault: false, BucketsOn: [] }
            ? throw new AdminException(AdminFault.Refused, "Compression is off for all buckets. "
                + "Run 's3d admin compression set --mode on' first, or name a bucket to decompress.")
            : await FindAsync(request.Bucket, cancel);

    // An empty name is refused, because a script with an unset variable must not change the whole store.
    private async Task<BucketRow?> FindAsync(string? name, CancellationToken cancel) => name is null
        ? null
        : (await _rows.QueryAsync(new Query { GetBucket = new() { Name = name } }, cancel)).Bucket
            ?? throw new AdminException(AdminFault.NotFound, $"There is no bucket '{name}'.");

    private static string TargetOf(string? bucket) => bucket is null ? "store" : $"bucket {bucket}";
}
