using System.Buffers.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using static Predastore.Http.Admin.AdminValues;
using static Predastore.Http.Admin.Damage.DamageWords;

namespace Predastore.Http.Admin.Damage;

/// <summary>Turns the selection of a request into a page of <see cref="ListDamage"/>, and its entries into JSON.</summary>
internal sealed class DamageListing(Gate gate)
{
    private const int HashesMax = 100, HashDigits = 64, LimitMax = 1000;

    // One request reads so many pages in search of an entry.
    private const int QueriesMax = 10;

    private static readonly Dictionary<string, DamageState> States = new(StringComparer.Ordinal)
    {
        [Lost] = DamageState.DamageLost,
        [Unavailable] = DamageState.DamageUnavailable,
        [Damaged] = DamageState.DamageShards,
        [GivenUp] = DamageState.DamageGivenUp,
    };

    private readonly AdminRows _rows = new(gate, Feature.Losses, "the list of damaged objects");

    public static ListDamage QueryOf(DamageQuery request)
    {
        Require(request.Limit is null or > 0, "The limit must be at least 1.");
        Require(request.States is null || request.Hashes is null, "Give states or hashes, and not both.");
        Require(request is { States: not [], Hashes: not [] }, "A list of states or hashes must not be empty.");
        Require(request.Hashes is not { Count: > HashesMax }, $"Give at most {HashesMax} hashes.");
        var list = new ListDamage { Limit = (uint)Math.Min(request.Limit ?? LimitMax, LimitMax) };
        foreach (string? hash in request.Hashes ?? [])
        {
            Require(hash?.Length == HashDigits && hash.All(char.IsAsciiHexDigit), $"A hash has {HashDigits} hexadecimal digits.");
            list.ObjectHashes.Add(ByteString.CopyFrom(Convert.FromHexString(hash!)));
        }

        foreach (string? word in request.States ?? [.. States.Keys])
        {
            Require(States.TryGetValue(word ?? "", out DamageState state), $"The states are {string.Join(", ", States.Keys)}.");
            list.States.Add(state);
        }

        return list;
    }

    /// <summary>The first page with entries, or an empty one after a bounded search.</summary>
    public async Task<QueryResult> ReadAsync(DamageSelection selection, ListDamage list, CancellationToken cancel)
    {
        Require(selection is not ({ Bucket: "" } or { Key: "" }), "The bucket and the key must not be empty.");
        Require(selection.Key is null || selection.Prefix is null, "Give a key or a prefix, and not both.");
        Require(Base64Url.IsValid(selection.After), "The cursor is not one that an earlier page has returned.");
        (list.Bucket, list.Prefix) = (selection.Bucket ?? "", selection.Key ?? selection.Prefix ?? "");
        list.IsWholeKey = selection.Key is not null;
        list.After = ByteString.CopyFrom(Base64Url.DecodeFromChars(selection.After));
        for (int queries = 1; ; queries++)
        {
            QueryResult page = await _rows.QueryAsync(new Query { ListDamage = list }, cancel);
            if (page.Code == ResultCode.ResultNoSuchBucket)
                throw new AdminException(AdminFault.NotFound, $"There is no bucket {selection.Bucket}.");
            if (page.Damaged.Count > 0 || !page.Truncated || queries == QueriesMax)
                return page;
            list.After = page.NextCursor;
        }
    }

    /// <summary>The entry as it is now; null if it is no longer lost.</summary>
    public async Task<DamagedVersion?> LostNowAsync(DamagedVersion entry, CancellationToken cancel)
    {
        var list = new ListDamage { Bucket = entry.Bucket, Prefix = entry.Key, IsWholeKey = true };
        list.After = ByteString.CopyFrom(entry.Row.Span[..^1]);
        list.States.AddRange([DamageState.DamageLost, DamageState.DamageGivenUp]);
        QueryResult page = await _rows.QueryAsync(new Query { ListDamage = list }, cancel);
        return page.Damaged.FirstOrDefault(one => one.Row == entry.Row);
    }

    /// <summary>The cursor after the first entries of a page; null if nothing follows them.</summary>
    public static string? CursorAfter(QueryResult page, int entries) => entries < page.Damaged.Count
        ? Base64Url.EncodeToString(page.Damaged[entries - 1].Row.Span)
        : page.Truncated ? Base64Url.EncodeToString(page.NextCursor.Span) : null;

    public DamagedObject ViewOf(DamagedVersion row)
    {
        string kind = row.Place switch
        {
            DamagePlace.PlaceCurrent => Current,
            DamagePlace.PlaceNoncurrent => Noncurrent,
            DamagePlace.PlaceUpload => Upload,
            _ => History,
        };
        string state = States.FirstOrDefault(one => one.Value == row.State).Key ?? Unreported;
        return new DamagedObject(row.Bucket, row.Key, kind == Upload ? null : row.VersionId, state, kind, (long)row.Size)
        {
            UploadId = kind == Upload ? Convert.ToHexStringLower(row.UploadId.Span) : null,
            BucketDeleted = row.IsBucketDeleted,
            Locked = row.IsLocked || row.RetainedUntilMs > gate.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            Parts = [.. row.Data.Select(data => data.Part).Where(part => part > 0)],
            Hashes = [.. row.Data.Select(data => Convert.ToHexStringLower(data.ObjectHash.Span)).Distinct()],
        };
    }
}
