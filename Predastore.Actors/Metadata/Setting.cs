using Google.Protobuf;

namespace Predastore.Actors.Metadata;

/// <content>The part of a bucket, an identity or a quota that is the same at both sites.</content>
public sealed partial class Setting
{
    /// <summary>False for a setting that no primary would send.</summary>
    internal bool IsWellFormed => WhatCase switch
    {
        WhatOneofCase.Bucket => Bucket.Name.Length > 0 && !Bucket.Name.Contains('/', StringComparison.Ordinal)
            && (Gone || Bucket is { Uid: not null, Keys.Count: 1 }),
        WhatOneofCase.Identity
            => Identity is { Id.Length: > 0, Kind: > IdentityType.IdentityNone and <= (IdentityType)byte.MaxValue },
        WhatOneofCase.Quota => true,
        _ => false,
    };

    /// <summary>The feature level from which a standby acts on all of it. Below, it would store it and ignore a part.</summary>
    internal uint Level => WhatCase switch
    {
        _ when Gone => Feature.Sites,
        WhatOneofCase.Bucket
            => Bucket.Documents.Keys.Select(name => DocumentLevels.Buckets.GetValueOrDefault(name)).Append(Feature.Sites).Max(),
        WhatOneofCase.Identity when Identity is { Kind: IdentityType.IdentitySettings, Id: StoreSettings.Id }
            => Feature.StoreAcls,
        _ => Math.Max(Feature.Sites, CommandLevel.OfStatus(Identity)),
    };

    /// <summary>What it has that is wrapped under a master key.</summary>
    internal ByteString? Secret => Identity?.Secret ?? Bucket?.Keys.FirstOrDefault()?.Blob;

    internal static Setting OfBucket(string name) => new() { Bucket = new BucketRow { Name = name }, Gone = true };

    internal static Setting OfQuota(string account) => new() { Quota = new UsageRow { Account = account }, Gone = true };

    internal static Setting Of(IdentityRow row) => new() { Identity = new IdentityRow(row) { UsedMs = 0, Changed = 0 } };

    // It clears what is local, so that a field that buckets gain later is replicated by default.
    internal static Setting Of(BucketRow row, BucketLinks suspended)
    {
        var bucket = new BucketRow(row) { Id = 0, Generation = 0, Move = null, HasAliases = false, HasInboundStreams = false };
        bucket.Keys.Clear();
        bucket.Links.Clear();
        bucket.Links.AddRange(row.Links.Concat(suspended.Items).Where(link => !link.Site)
            .Select(link => new BucketLink(link) { Id = 0 })
            .OrderBy(link => link.Remote, StringComparer.Ordinal).ThenBy(link => link.Target, StringComparer.Ordinal));
        return new Setting { Bucket = bucket };
    }

    /// <summary>Only the fields that identify it. A deleted setting is sent in this form.</summary>
    internal Setting Name() => WhatCase switch
    {
        WhatOneofCase.Bucket => OfBucket(Bucket.Name),
        WhatOneofCase.Identity => new Setting
        {
            Identity =
                new IdentityRow { Kind = Identity.Kind, Id = Identity.Id, Account = Identity.Account, Name = Identity.Name },
            Gone = true,
        },
        _ => OfQuota(Quota?.Account ?? ""),
    };
}
