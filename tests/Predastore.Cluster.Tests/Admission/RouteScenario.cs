using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Admission;

internal enum WriteRoute
{
    Put,
    Copy,
    Replication,
    Migration,
    Restore,
}

/// <summary>One random version, and a bucket for each route. All five buckets have the same random settings.</summary>
internal sealed class RouteScenario
{
    private const string Key = "key";
    private const string AllUsers = "http://acs.amazonaws.com/groups/global/AllUsers";

    private readonly DateTime _started = DateTime.UtcNow;
    private readonly HashSet<WriteRoute> _refused = [];
    private readonly ServerPair _servers;
    private readonly int _seed;
    private readonly BucketDraw _source, _target;
    private readonly Locks _locks;
    private readonly S3CannedACL? _acl;
    private readonly List<S3Grant>? _grants;
    private readonly string _body;

    public RouteScenario(ServerPair servers, int seed)
    {
        Random random = Seeded.From(seed);
        (_servers, _seed) = (servers, seed);
        (_source, _target) = (BucketDraw.From(random) with { RetentionDays = 0 }, BucketDraw.From(random));
        Locks retention = random.Next(3) == 0 ? Locks.None : Locks.RandomRetention(random, random.Next(2) == 0);
        _locks = retention with { LegalHold = random.Next(3) == 0 };
        int kind = random.Next(5);
        _acl = kind switch { 1 or 2 => S3CannedACL.PublicRead, 3 => S3CannedACL.PublicReadWrite, _ => null };
        _grants = kind == 4 ? [new() { Grantee = new() { URI = AllUsers }, Permission = S3Permission.READ }] : null;
        _body = $"{seed}".PadRight(random.Next(3) == 0 ? 300_000 : 10);
    }

    /// <summary>The bucket at the target server from whose backup the version is restored.</summary>
    public string Original => $"original-{_seed}";

    private bool HasPublicAcl => _acl is not null || _grants is not null;

    private AmazonS3Client S3 => _servers.TargetS3;

    public string BucketOf(WriteRoute route) => $"{route.ToString().ToLowerInvariant()}-{_seed}";

    /// <summary>Makes all buckets, and sends the version by the routes that need no administrator.</summary>
    public async Task WriteAsync()
    {
        foreach (WriteRoute route in Enum.GetValues<WriteRoute>())
        {
            await BucketDraw.CreateAsync(S3, BucketOf(route));
            await _target.ApplyAsync(S3, BucketOf(route));
        }

        await PrepareSourceAsync(S3, Original);
        await PrepareSourceAsync(_servers.SourceS3, BucketOf(WriteRoute.Migration));
        string replicated = BucketOf(WriteRoute.Replication);
        await PrepareSourceAsync(_servers.SourceS3, replicated);
        await RuleDraw.PutAsync(_servers.SourceS3, replicated, replicated, new RuleDraw(Existing: true));
        await TryAsync(WriteRoute.Put, PutAsync(S3, BucketOf(WriteRoute.Put)));
        await TryAsync(WriteRoute.Copy, S3.CopyObjectAsync(new CopyObjectRequest
        {
            SourceBucket = Original,
            SourceKey = Key,
            DestinationBucket = BucketOf(WriteRoute.Copy),
            DestinationKey = Key,
            CannedACL = _acl,
            Grants = _grants,
            ObjectLockMode = _locks.Mode,
            ObjectLockRetainUntilDate = _locks.Until,
            ObjectLockLegalHoldStatus = _locks.HoldHeader,
        }));
        await _servers.WaitUntilCurrentAsync(replicated);
    }

    /// <summary>Returns "refused", "public" or "private".</summary>
    public async Task<string> CheckAsync(WriteRoute route)
    {
        string bucket = BucketOf(route);
        string what = $"Seed {_seed}, {route} of [public ACL {HasPublicAcl}, {_locks}] from {_source} to {_target}";
        if (_refused.Contains(route))
        {
            Assert.True(HasPublicAcl && !_target.AdmitsPublicAcls, $"{what}: it was refused");
            Assert.Empty(await StoreComparison.ListAsync(S3, bucket));
            return "refused";
        }

        Assert.Equal(_body, await S3.TextAsync(bucket, Key));
        GetObjectMetadataResponse head = await S3.GetObjectMetadataAsync(bucket, Key);
        bool isPublic = await _servers.IsPublicAsync(bucket, Key, head.VersionId);
        Assert.True(isPublic == ShouldBePublic(route), $"{what}: public is {isPublic}");
        Locks found = Locks.Of(head);
        Assert.True(found.Include(_locks), $"{what}: it has {found}");
        Assert.True(!GetsDefaultRetention(route) || found.Include(_target.DefaultRetention(_started)), $"{what}: it has {found}");
        GetObjectLockConfigurationResponse settings = await S3.GetObjectLockConfigurationAsync(new() { BucketName = bucket });
        int days = settings.ObjectLockConfiguration.Rule?.DefaultRetention.Days ?? 0;
        Assert.True(days == _target.RetentionDays, $"{what}: the default retention has changed");
        return isPublic ? "public" : "private";
    }

    private bool ShouldBePublic(WriteRoute route) => HasPublicAcl && _target.AdmitsPublicAcls && route switch
    {
        WriteRoute.Put or WriteRoute.Copy => true,
        WriteRoute.Migration => false,
        _ => !_source.VoidsAcls,
    };

    // A caller of the bucket's own store may name a shorter retention than the default. Another store may not.
    private bool GetsDefaultRetention(WriteRoute route) => route switch
    {
        WriteRoute.Migration => false,
        WriteRoute.Replication => true,
        _ => _locks.Until is null,
    };

    // The settings come after the upload, so that the version keeps an ACL which they would refuse.
    private async Task PrepareSourceAsync(AmazonS3Client s3, string bucket)
    {
        await BucketDraw.CreateAsync(s3, bucket);
        await PutAsync(s3, bucket);
        await _source.ApplyAsync(s3, bucket);
    }

    private Task<PutObjectResponse> PutAsync(AmazonS3Client s3, string bucket) => s3.WriteAsync(bucket, Key, _body, put =>
    {
        (put.CannedACL, put.Grants, put.ChecksumAlgorithm) = (_acl, _grants, ChecksumAlgorithm.CRC32);
        (put.ObjectLockMode, put.ObjectLockRetainUntilDate) = (_locks.Mode, _locks.Until);
        put.ObjectLockLegalHoldStatus = _locks.HoldHeader;
    });

    private async Task TryAsync(WriteRoute route, Task write)
    {
        try
        {
            await write;
        }
        catch (AmazonS3Exception error) when (error.ErrorCode is "AccessDenied" or "AccessControlListNotSupported")
        {
            _refused.Add(route);
        }
    }
}
