using System.Collections.Immutable;
using System.Xml.Linq;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>Reads what a site holds, in the terms of the model. Each body must be what was sent under its name.</summary>
internal sealed class Observer(Gateway gateway, StoreModel model)
{
    /// <summary>Set for a store that is still receiving changes: a version may then be gone between two requests.</summary>
    public bool IsFollowing { get; init; }

    /// <summary>Set for a peer, which need not have what is still in MinIO's format.</summary>
    public bool LacksUnconverted { get; init; }

    public static string Describe(IEnumerable<ObjectVersion> versions) => $"[{string.Join(",\n    ", versions)}]";

    public static bool Matches(ImmutableList<ObjectVersion> expected, ImmutableList<ObjectVersion> seen)
        => expected.Count == seen.Count && expected.Zip(seen).All(pair => pair.First.Matches(pair.Second));

    /// <summary>Reads a whole bucket, with all its bytes.</summary>
    public async Task<Bucket> BucketAsync(string name)
    {
        Response versioning = await gateway.MustAsync(new Request("GET", name).Ask("versioning"));
        Response encryption = await gateway.SettleAsync(new Request("GET", name).Ask("encryption"));
        var bucket = new Bucket(name)
        {
            Versioning = Enum.Parse<Versioning>(versioning.Field("Status") ?? "Off"),
            HasObjectLock = (await gateway.SettleAsync(new Request("GET", name).Ask("object-lock"))).IsSuccess,
            Encryption = EncryptionOf(encryption.Field("SSEAlgorithm"), encryption.Field("KMSMasterKeyID")),
        };
        foreach (IGrouping<string, XElement> key in (await ListAsync(name, "")).GroupBy(entry => Response.Field(entry, "Key")!))
            bucket[key.Key] = await VersionsAsync(name, key.Key, key, readsAll: true);
        return bucket;
    }

    /// <summary>Reads the versions of a key, and the bytes of the newest.</summary>
    public async Task<ImmutableList<ObjectVersion>> KeyAsync(string bucket, string key) => await VersionsAsync(
        bucket, key, (await ListAsync(bucket, key)).Where(entry => Response.Field(entry, "Key") == key), readsAll: false);

    /// <summary>Returns how a bucket differs from the expected one, or null.</summary>
    public async Task<string?> DifferenceAsync(Bucket expected, string? name = null, bool comparesSettings = true)
    {
        name ??= expected.Name;
        if (!(await gateway.SettleAsync(new Request("HEAD", name))).IsSuccess)
            return $"the bucket {name} is missing";
        Bucket seen = await BucketAsync(name);
        bool Differs(string key) => LacksUnconverted
            ? !Matches(expected.WithoutUnconverted(key, expected[key]), expected.WithoutUnconverted(key, seen[key]))
            : !Matches(expected[key], seen[key]);
        if (expected.Keys.Keys.Union(seen.Keys.Keys).FirstOrDefault(Differs) is { } wrong)
            return $"{name}/{Request.Brief(wrong)} has\n    {Describe(seen[wrong])} instead of\n    {Describe(expected[wrong])}";
        if (!comparesSettings)
            return null;
        if ((seen.Versioning, seen.HasObjectLock, seen.Encryption)
            != (expected.Versioning, expected.HasObjectLock, expected.Encryption))
            return $"the bucket is {seen} instead of {expected}";
        foreach ((string setting, string? text) in expected.Settings)
        {
            Response document = await gateway.SettleAsync(new Request("GET", name).Ask(setting));
            if (text is null ? document.Status != 404 : !document.Text.Contains(text))
                return $"the {setting} of {name} is {Request.Brief(document.Text, 300)}, not {text ?? "deleted"}";
        }

        return null;
    }

    /// <summary>Returns how the buckets of the site differ from the expected ones, or null.</summary>
    public async Task<string?> DifferenceAsync(IEnumerable<Bucket> expected)
    {
        string[] names = [.. (await gateway.MustAsync(new Request("GET", ""))).All("Name").Select(name => name.Value)];
        if (names.Except(expected.Select(bucket => bucket.Name))
            .FirstOrDefault(name => !name.Contains(Racers.Bucket)) is { } extra)
            return $"the bucket {extra} should not exist";
        foreach (Bucket bucket in expected)
        {
            if (await DifferenceAsync(bucket) is { } difference)
                return difference;
        }

        return null;
    }

    /// <summary>Returns how the current objects of a bucket or alias differ from the expected ones, or null.</summary>
    public async Task<string?> ObjectDifferenceAsync(string name, Bucket expected)
    {
        Response listing = await gateway.MustAsync(new Request("GET", name).Ask("list-type", 2));
        string[] keys = [.. listing.All("Key").Select(key => key.Value)], wanted = [.. expected.Objects.Select(one => one.Key)];
        if (!keys.SequenceEqual(wanted))
            return $"{name} lacks [{Brief(wanted.Except(keys))}], and should not have [{Brief(keys.Except(wanted))}]";
        foreach ((string key, ObjectVersion version) in expected.Objects)
        {
            var request = new Request("GET", name, key).WithKeyFor(version.Encryption);
            Response response = await gateway.MustAsync(request);
            if (response[ObjectVersion.NameHeader] != version.Name)
                return $"{request} returns {response[ObjectVersion.NameHeader]} instead of {version}";
            RequireBytes(request, response.Body, model.Bodies[version.Name!]);
        }

        return null;

        static string Brief(IEnumerable<string> keys) => string.Join(", ", keys.Select(key => Request.Brief(key)));
    }

    public static void RequireBytes(Request request, ReadOnlyMemory<byte> seen, ReadOnlyMemory<byte> expected)
        => Finding.Unless(seen.Span.SequenceEqual(expected.Span), "wrong bytes", ()
            => $"{request} returned {seen.Length} bytes for {expected.Length}, which differ from byte "
                + seen.Span.CommonPrefixLength(expected.Span));

    private static string EncryptionOf(string? algorithm, string? key)
        => algorithm == "aws:kms" ? $"aws:kms {key?.Split(":key/")[^1].Split(":alias/")[^1] ?? "aws/s3"}" : ObjectVersion.Default;

    private async Task<List<XElement>> ListAsync(string bucket, string prefix)
    {
        List<XElement> entries = [];
        for (Request request = new Request("GET", bucket).Ask("versions").Ask("prefix", prefix).Ask("max-keys", 7); ;)
        {
            Response page = await gateway.MustAsync(request);
            entries.AddRange(page.All("Version", "DeleteMarker"));
            if (page.Field("IsTruncated") != "true")
                return entries;
            request = request.Ask("key-marker", page.Field("NextKeyMarker"))
                .Ask("version-id-marker", page.Field("NextVersionIdMarker"));
        }
    }

    private async Task<ImmutableList<ObjectVersion>> VersionsAsync(
        string bucket, string key, IEnumerable<XElement> entries, bool readsAll)
    {
        ImmutableList<ObjectVersion> versions = [];
        foreach (XElement entry in entries)
        {
            string id = Response.Field(entry, "VersionId")!;
            Request request = new Request(readsAll || versions.IsEmpty ? "GET" : "HEAD", bucket, key).Ask("versionId", id);
            versions = versions.Add(
                (entry.Name.LocalName == "Version" ? await VersionAsync(request, entry) : ObjectVersion.Marker) with { Id = id });
        }

        return versions;
    }

    private async Task<ObjectVersion> VersionAsync(Request request, XElement entry)
    {
        Request read = request.With("x-amz-checksum-mode", "ENABLED");
        Response response = await gateway.SettleAsync(read);
        bool hasCustomerKey = response.Status == 400;
        if (hasCustomerKey)
            response = await gateway.SettleAsync(read = read.WithKeyFor(ObjectVersion.CustomerKey));
        if (IsFollowing && (response.Status is 404 or 405 || response["etag"] != Response.Field(entry, "ETag")))
            return new ObjectVersion("changing");
        string name = Finding.Expect(read, response)[ObjectVersion.NameHeader] ?? "nothing";
        Finding.Unless(model.Bodies.TryGetValue(name, out byte[]? body), "unknown object", () => $"{read} returned {name}");
        if (request.Method == "GET")
            RequireBytes(read, response.Body, body);
        Finding.Unless(
            Response.Field(entry, "Size") == $"{body!.Length}" && Response.Field(entry, "ETag") == response["etag"],
            "wrong listing",
            () => $"{entry} lists {name} with {body.Length} bytes and the ETag {response["etag"]}");

        (string header, string checksum) = response.Headers
            .FirstOrDefault(pair => pair.Key.Contains("x-amz-checksum-") && !pair.Key.Contains("-type"));
        string? algorithm = header?["x-amz-checksum-".Length..];
        Finding.Unless(
            request.Method == "HEAD" || !UploadStyles.Checksums.Contains(algorithm) || checksum.Contains('-')
            || checksum == UploadStyles.Checksum(algorithm!, body),
            "wrong checksum", () => $"{read} returned {header}: {checksum}");
        Response acl = await gateway.SettleAsync(request.Ask("acl") with { Method = "GET" });
        Response? tags = response["x-amz-tagging-count"] is null or "0" ? null
            : await gateway.SettleAsync(request.Ask("tagging") with { Method = "GET" });
        return new ObjectVersion(name)
        {
            ETag = response["etag"],
            Checksum = algorithm is null ? "none" : $"{algorithm} {checksum}",
            Encryption = hasCustomerKey ? ObjectVersion.CustomerKey
                : EncryptionOf(response[UploadStyles.Encryption], response[UploadStyles.Encryption + "-aws-kms-key-id"]),
            Tags = string.Join('=', tags?.All("Key", "Value").Select(element => element.Value) ?? []),
            IsPublic = acl.Text.Contains("AllUsers"),
            HasLegalHold = response["x-amz-object-lock-legal-hold"] == "ON",
            HasRetention = response["x-amz-object-lock-mode"] is not null,
        };
    }
}
