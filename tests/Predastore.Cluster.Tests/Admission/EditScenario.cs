using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Admission;

/// <summary>
/// Random writes, locks and rule edits of one replicated bucket, and locks and ACLs that the target sets on the replicas.
/// What must be at the target follows from the steps and from S3 listings, and never from the replication's own records.
/// </summary>
internal sealed class EditScenario(ServerPair servers, int seed)
{
    private const int Rounds = 6, StepsPerRound = 9;

    private static readonly string[] Keys = ["d/a/1", "d/a/2", "d/b/1", "e/1"];

    private readonly Random _random = Seeded.From(seed, 2);
    private readonly string _bucket = $"edited-{seed}";
    private readonly List<Version> _versions = [];
    private readonly List<string> _steps = [];
    private readonly DateTime _started = DateTime.UtcNow;
    private RuleDraw[] _rules = [];
    private BucketDraw _target = null!;

    /// <summary>How often a replica was compared with its source.</summary>
    public int Compared { get; private set; }

    private AmazonS3Client Source => servers.SourceS3;

    private AmazonS3Client Target => servers.TargetS3;

    public async Task RunAsync()
    {
        _target = BucketDraw.From(_random);
        await Task.WhenAll(BucketDraw.CreateAsync(Source, _bucket), BucketDraw.CreateAsync(Target, _bucket));
        await _target.ApplyAsync(Target, _bucket);
        await EditRulesAsync([new RuleDraw("d/a/")]);
        for (int round = 0; round < Rounds; round++)
        {
            for (int step = 0; step < StepsPerRound; step++)
                await StepAsync();
            if (!_rules.Any(rule => rule.Enabled))
                await EditRulesAsync([.. _rules.Select(rule => rule with { Enabled = true })]);
            await servers.WaitUntilCurrentAsync(_bucket);
            await CompareAsync();
        }
    }

    private Task StepAsync()
    {
        Version[] objects = [.. _versions.Where(one => !one.Marker && !one.Deleted)];
        Version? version = objects.Length == 0 ? null : objects[_random.Next(objects.Length)];
        return (_random.Next(14), version) switch
        {
            (0 or 1, _) => EditRulesAsync(RuleDraw.From(_random)),
            (2, _) => AddMarkerAsync(Keys[_random.Next(Keys.Length)]),
            (3 or 4 or 5, _) or (_, null) => PutAsync(Keys[_random.Next(Keys.Length)]),
            (6, _) => ChangeTagsAsync(version),
            (7, _) => SetAclAsync(version),
            (8, _) => DeleteAsync(version),
            (9 or 10, _) when version.Arrived && !version.Deleted => ProtectReplicaAsync(version),
            _ => ChangeLocksAsync(version),
        };
    }

    private async Task EditRulesAsync(RuleDraw[] rules)
    {
        _steps.Add($"rules {string.Join(", ", rules.AsEnumerable())}");
        await RuleDraw.PutAsync(Source, _bucket, _bucket, _rules = rules);
        foreach (Version version in _versions)
            Reconsider(version);
    }

    private async Task PutAsync(string key)
    {
        bool tagged = _random.Next(2) == 0, isPublic = _random.Next(3) == 0;
        PutObjectResponse put = await Source.WriteAsync(_bucket, key, $"{_steps.Count}", request =>
            (request.TagSet, request.CannedACL) = (tagged ? [RuleDraw.Tag] : null, isPublic ? S3CannedACL.PublicRead : null));
        Add(new Version(key, put.VersionId, marker: false) { Tagged = tagged, Public = isPublic });
    }

    private async Task AddMarkerAsync(string key)
        => Add(new Version(key, (await Source.DeleteObjectAsync(_bucket, key)).VersionId, marker: true));

    private void Add(Version version)
    {
        _steps.Add($"write {version}: marker {version.Marker}, tagged {version.Tagged}, public {version.Public}");
        version.Expected = RuleOf(version) is not null;
        _versions.Add(version);
    }

    private async Task ChangeTagsAsync(Version version)
    {
        version.Tagged = !version.Tagged;
        _steps.Add($"tag {version}: {version.Tagged}");
        await Source.PutObjectTaggingAsync(new()
        {
            BucketName = _bucket,
            Key = version.Key,
            VersionId = version.Id,
            Tagging = new() { TagSet = [version.Tagged ? RuleDraw.Tag : new Tag { Key = "copy", Value = "no" }] },
        });
        Reconsider(version);
    }

    private Task SetAclAsync(Version version)
    {
        version.Public = !version.Public;
        _steps.Add($"ACL of {version}: public {version.Public}");
        return PutAclAsync(Source, version, version.Public);
    }

    private async Task ChangeLocksAsync(Version version)
    {
        Locks before = version.Locks, drawn = Locks.RandomRetention(_random, _random.Next(6) == 0);
        version.Locks = _random.Next(2) == 0 || (before.Compliance && !drawn.Include(before with { LegalHold = false }))
            ? before with { LegalHold = !before.LegalHold }
            : drawn with { LegalHold = before.LegalHold };
        _steps.Add($"lock {version}: {version.Locks}");
        await (version.Locks.LegalHold != before.LegalHold
            ? PutHoldAsync(Source, version, version.Locks.LegalHold) : PutRetentionAsync(Source, version, version.Locks));
    }

    private async Task DeleteAsync(Version version)
    {
        if (version.Locks.Compliance)
            return;
        _steps.Add($"delete {version}");
        if (version.Locks.LegalHold)
            await PutHoldAsync(Source, version, isOn: false);
        await Source.DeleteObjectAsync(
            new() { BucketName = _bucket, Key = version.Key, VersionId = version.Id, BypassGovernanceRetention = true });
        version.Deleted = true;
        version.DeletionExpected = version.Expected && RuleOf(version) is { NeedsTag: false };
    }

    private async Task ProtectReplicaAsync(Version version)
    {
        int kind = _random.Next(3);
        if (kind == 0 && _target.Ownership != "BucketOwnerEnforced")
        {
            await PutAclAsync(Target, version, isPublic: false);
            version.ClosedAtTarget = true;
        }
        else if (kind == 1 && version.TargetLocks.Until is null)
        {
            // Longer than any retention of the source, so that the request needs no bypass.
            Locks retention = Locks.RandomRetention(_random, compliance: _random.Next(3) == 0);
            version.TargetLocks = version.TargetLocks with
            {
                Until = retention.Until!.Value.AddDays(40),
                Compliance = retention.Compliance,
            };
            await PutTargetRetentionAsync(version);
        }
        else
        {
            await PutHoldAsync(Target, version, isOn: true);
            version.TargetLocks = version.TargetLocks with { LegalHold = true };
        }

        _steps.Add($"at the target {version}: closed {version.ClosedAtTarget}, {version.TargetLocks}");
    }

    private async Task PutTargetRetentionAsync(Version version)
    {
        try
        {
            await PutRetentionAsync(Target, version, version.TargetLocks);
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "AccessDenied" && !version.TargetLocks.Compliance)
        {
            // The replica has a COMPLIANCE retention, which nobody can turn into GOVERNANCE.
            await PutRetentionAsync(Target, version, version.TargetLocks = version.TargetLocks with { Compliance = true });
        }
    }

    private async Task CompareAsync()
    {
        Dictionary<string, S3ObjectVersion> here = await ListAsync(Source), there = await ListAsync(Target);
        Assert.Equal(_versions.Where(one => !one.Deleted).Select(one => one.Id).Order(), here.Keys.Order());
        Require(there.Keys.All(id => _versions.Exists(one => one.Id == id)), "the target has an unknown version");
        foreach (Version version in _versions)
        {
            bool isKept = version.TargetLocks != Locks.None || (version.Arrived && _target.RetentionDays > 0 && !version.Marker);
            version.Arrived = there.TryGetValue(version.Id, out S3ObjectVersion? replica);
            Reconsider(version);
            Require(version.Arrived || !isKept, $"{version} was erased although the target had locked it");
            Require(version.Arrived || version.Deleted || !version.Expected, $"{version} is missing");
            bool mayStay = !version.DeletionExpected || isKept || _target.RetentionDays > 0;
            Require(!version.Arrived || mayStay, $"{version} is not deleted");
            if (replica is not null && !version.Marker)
                await CompareReplicaAsync(version, replica, here.GetValueOrDefault(version.Id));
        }
    }

    private async Task CompareReplicaAsync(Version version, S3ObjectVersion replica, S3ObjectVersion? original)
    {
        Locks found = Locks.Of(await Target.GetObjectMetadataAsync(_bucket, version.Key, version.Id));
        Require(found.Include(version.TargetLocks), $"{version} has {found}, less than the target had set");
        Require(found.Include(_target.DefaultRetention(_started)), $"{version} has {found}, less than the default retention");
        bool isPublic = await servers.IsPublicAsync(_bucket, version.Key, version.Id);
        Require(!isPublic || (_target.AdmitsPublicAcls && !version.ClosedAtTarget), $"{version} is public");
        if (original is null || !version.Expected)
            return;
        Compared++;
        Require((replica.ETag, replica.Size) == (original.ETag, original.Size), $"{version} has other bytes");
        Require(found.Include(version.Locks), $"{version} has {found}, less than at the source");
        Require(!isPublic || version.Public, $"{version} is public, and private at the source");
        GetObjectTaggingResponse tags =
            await Target.GetObjectTaggingAsync(new() { BucketName = _bucket, Key = version.Key, VersionId = version.Id });
        bool isTagged = tags.Tagging?.Exists(tag => tag.Value == RuleDraw.Tag.Value) == true;
        Require(isTagged == version.Tagged, $"{version} has other tags");
    }

    // A version that was covered and still matches a rule stays covered. So does one whose replica has been seen.
    private void Reconsider(Version version)
    {
        RuleDraw? rule = RuleOf(version);
        version.Expected = rule is not null && (version.Expected || version.Arrived || rule.Existing);
        version.DeletionExpected &= rule is { NeedsTag: false };
    }

    private RuleDraw? RuleOf(Version version) => _rules.FirstOrDefault(rule => rule.Matches(version.Key, version.Tagged));

    private async Task<Dictionary<string, S3ObjectVersion>> ListAsync(AmazonS3Client s3)
        => (await StoreComparison.ListAsync(s3, _bucket)).ToDictionary(one => one.VersionId);

    private async Task PutAclAsync(AmazonS3Client s3, Version version, bool isPublic) => await s3.PutObjectAclAsync(new()
    {
        BucketName = _bucket,
        Key = version.Key,
        VersionId = version.Id,
        ACL = isPublic ? S3CannedACL.PublicRead : S3CannedACL.Private,
    });

    private async Task PutHoldAsync(AmazonS3Client s3, Version version, bool isOn) => await s3.PutObjectLegalHoldAsync(new()
    {
        BucketName = _bucket,
        Key = version.Key,
        VersionId = version.Id,
        LegalHold = new() { Status = isOn ? ObjectLockLegalHoldStatus.On : ObjectLockLegalHoldStatus.Off },
    });

    private async Task PutRetentionAsync(AmazonS3Client s3, Version version, Locks to) => await s3.PutObjectRetentionAsync(new()
    {
        BucketName = _bucket,
        Key = version.Key,
        VersionId = version.Id,
        BypassGovernanceRetention = true,
        Retention = new() { Mode = to.Mode!.Value, RetainUntilDate = to.Until },
    });

    private void Require(bool holds, string fault)
    {
        if (!holds)
            Assert.Fail($"Seed {seed}: the status is current, but {fault}. Target: {_target}\n{string.Join('\n', _steps)}");
    }

    private sealed class Version(string key, string id, bool marker)
    {
        public string Key => key;

        public string Id => id;

        public bool Marker => marker;

        public bool Tagged { get; set; }

        public bool Public { get; set; }

        public bool Deleted { get; set; }

        public Locks Locks { get; set; } = Locks.None;

        /// <summary>The last listing of the target had it.</summary>
        public bool Arrived { get; set; }

        /// <summary>The rules promise an up-to-date replica.</summary>
        public bool Expected { get; set; }

        /// <summary>It was deleted under a rule that sends deletions, and such a rule has matched it ever since.</summary>
        public bool DeletionExpected { get; set; }

        public bool ClosedAtTarget { get; set; }

        public Locks TargetLocks { get; set; } = Locks.None;

        public override string ToString() => $"{key} {id}";
    }
}
