namespace Predastore.Cluster.Tests.Permissions;

/// <summary>A request whose permission is compared. <see cref="ProbeTarget"/> fills in the words in braces.</summary>
/// <param name="Line">Method and target. The method FORM is an upload with a form, and its headers are the fields.</param>
/// <param name="Body">The body.</param>
/// <param name="Headers">Each as <c>name: value</c>.</param>
internal sealed record Probe(string Line, string Body = "", params string[] Headers)
{
    public const string PublicAcl = "x-amz-acl: public-read", Grant = $"x-amz-grant-read: uri=\"{AllUsers}\"";
    public const string Tagged = "x-amz-tagging: a=b", Governance = "x-amz-object-lock-mode: GOVERNANCE";
    public const string Until = "x-amz-object-lock-retain-until-date: 2098-01-01T00:00:00Z";
    public const string Enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    public const string WithLock = "x-amz-bucket-object-lock-enabled: true";

    private const string AllUsers = "http://acs.amazonaws.com/groups/global/AllUsers";
    private const string PrivateAcl = "x-amz-acl: private", Bypass = "x-amz-bypass-governance-retention: true";
    private const string Hold = "x-amz-object-lock-legal-hold: OFF", Attributes = "x-amz-object-attributes: ETag";
    private const string Tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    private const string ReadPolicy = "GET /{config}?policy", WritePolicy = "PUT /{config}?policy";

    private static readonly string[] Versions =
        ["/{plain}/in/k", "/{plain}/in/k?versionId=null", "/{locked}/in/k?versionId={version}"];

    // What MinIO does not have is measured against its right to read or write the bucket policy.
    private static readonly (string Name, string Body)[] MissingInMinio =
    [
        ("publicAccessBlock",
            "<PublicAccessBlockConfiguration><BlockPublicAcls>false</BlockPublicAcls></PublicAccessBlockConfiguration>"),
        ("ownershipControls",
            "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>"),
        ("website", "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>"),
    ];

    private static readonly (string Name, string Body, bool CanDelete)[] Settings =
    [
        ("policy", """
            {"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject",
            "Resource":"arn:aws:s3:::{config}/none"}]}
            """, true),
        ("versioning", Enabled, false),
        ("object-lock",
            "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>", false),
        ("tagging", Tags, true),
        ("notification", "<NotificationConfiguration></NotificationConfiguration>", false),
        ("encryption", "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256"
            + "</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>", true),
        ("lifecycle", "<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status><Filter><Prefix>none</Prefix></Filter>"
            + "<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>", true),
        ("cors", "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>"
            + "</CORSConfiguration>", true),
        ("replication", "<ReplicationConfiguration></ReplicationConfiguration>", true),
    ];

    /// <summary>Every type of request that the store serves.</summary>
    public static IReadOnlyList<Probe> All { get; } = [.. OfObjects(), .. OfUploads(), .. OfBuckets()];

    /// <summary>The line of the probe whose result in MinIO counts, because MinIO does not serve this one.</summary>
    public string? StandIn { get; init; }

    public string Name => string.Join(
        ", ", [Line + (Body.StartsWith("<Delete>", StringComparison.Ordinal) ? $" {Body}" : ""), .. Headers]);

    public bool Has(string text) => Name.Contains(text, StringComparison.Ordinal);

    private static IEnumerable<Probe> OfObjects()
    {
        foreach (string target in Versions)
        {
            string and = target + (target.Contains('?', StringComparison.Ordinal) ? '&' : '?');
            yield return new($"GET {target}");
            yield return new($"HEAD {target}");
            yield return new($"GET {and}attributes", "", Attributes);
            yield return new($"GET {and}tagging");
            yield return new($"PUT {and}tagging", Tags);
            yield return new($"DELETE {and}tagging");
            yield return new($"GET {and}acl");
            yield return new($"PUT {and}acl", "", PrivateAcl);
            yield return new("PUT /{plain}/in/copy", "", $"x-amz-copy-source: {target}");
            yield return new("PUT /{plain}/in/parts?partNumber=2&uploadId={upload}", "", $"x-amz-copy-source: {target}");
        }

        yield return new("GET /{plain}/out");
        yield return new("PUT /{plain}/in/acl?acl", "", PublicAcl);
        yield return new("PUT /{plain}/in/acl?acl", "", Grant);
        foreach (string target in (string[])["/{locked}/in/k?", "/{locked}/in/k?versionId={version}&"])
        {
            yield return new($"GET {target}retention");
            yield return new($"PUT {target}retention", Retention(2098));
            yield return new($"GET {target}legal-hold");
            yield return new($"PUT {target}legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>");
        }

        yield return new("PUT /{locked}/in/held?retention&versionId={held}", Retention(2097), Bypass);
        yield return new("DELETE /{plain}/in/gone");
        yield return new("DELETE /{plain}/in/gone?versionId=null");
        yield return new("DELETE /{locked}/in/spare?versionId={spare}");
        yield return new("DELETE /{locked}/in/held?versionId={held}", "", Bypass);
        yield return new("DELETE /{plain}/in/gone", "", "x-minio-force-delete: true");
        yield return new("POST /{plain}?delete", Delete("in/gone", null));
        yield return new("POST /{plain}?delete", Delete("in/gone", "null"));
        yield return new("POST /{locked}?delete", Delete("in/spare", "{spare}"));
        yield return new("POST /{locked}?delete", Delete("in/held", "{held}"), Bypass);
    }

    private static IEnumerable<Probe> OfUploads()
    {
        foreach (string[] headers in (string[][])[[], [PrivateAcl], [PublicAcl], [Grant], [Tagged]])
            yield return new("PUT /{plain}/in/new", "bytes", headers);
        foreach (string[] headers in (string[][])[[Governance, Until], [Hold]])
        {
            yield return new("PUT /{locked}/in/new", "bytes", headers);
            yield return new("POST /{locked}/in/new?uploads", "", headers);
            yield return new("PUT /{locked}/in/new", "", ["x-amz-copy-source: /{plain}/in/k", .. headers]);
        }

        yield return new("PUT /{plain}/in/copy", "", "x-amz-copy-source: /{plain}/in/k", PublicAcl);
        yield return new("FORM {plain}", "", "key: in/form");
        yield return new("FORM {plain}", "", "key: in/form", "acl: public-read");
        yield return new("POST /{plain}/in/new?uploads");
        yield return new("POST /{plain}/in/new?uploads", "", PublicAcl);
        yield return new("PUT /{plain}/in/parts?partNumber=1&uploadId={upload}", "bytes");
        yield return new("GET /{plain}/in/parts?uploadId={upload}");
        yield return new("POST /{plain}/in/parts?uploadId={upload}",
            "<CompleteMultipartUpload><Part><PartNumber>9</PartNumber><ETag>0</ETag></Part></CompleteMultipartUpload>");
        yield return new("DELETE /{plain}/in/parts?uploadId={aborted}");
    }

    private static IEnumerable<Probe> OfBuckets()
    {
        yield return new("GET /?prefix={plain}");
        yield return new("HEAD /{plain}");
        yield return new("DELETE /{plain}");
        yield return new("PUT /{plain}");
        yield return new("PUT /{locked}", "", WithLock);
        yield return new("PUT /{plain}", "", PublicAcl);
        yield return new("PUT /{plain}?acl", "", PrivateAcl);
        yield return new("PUT /{config}?acl", "", PublicAcl);
        yield return new("PUT /{config}?acl", "", Grant);
        foreach (string query in (string[])["", "?list-type=2", "?prefix=in%2F", "?versions",
            "?prefix=in%2F&versions", "?uploads", "?location", "?acl", "?events=s3%3AObjectCreated%3A%2A&ping=1"])
            yield return new("GET /{plain}" + query);
        foreach (string name in (string[])["policyStatus", "logging", "accelerate", "requestPayment"])
            yield return new("GET /{config}?" + name);
        foreach ((string name, string body, bool canDelete) in Settings)
        {
            yield return new("PUT /{config}?" + name, body);
            yield return new("GET /{config}?" + name);
            if (canDelete)
                yield return new("DELETE /{config}?" + name);
        }

        yield return new("PUT /{config}?logging", "<BucketLoggingStatus/>") { StandIn = WritePolicy };
        foreach ((string name, string body) in MissingInMinio)
        {
            yield return new("PUT /{config}?" + name, body) { StandIn = WritePolicy };
            yield return new("GET /{config}?" + name) { StandIn = ReadPolicy };
            yield return new("DELETE /{config}?" + name) { StandIn = WritePolicy };
        }
    }

    private static string Retention(int year)
        => $"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{year}-01-01T00:00:00Z</RetainUntilDate></Retention>";

    private static string Delete(string key, string? version)
        => $"<Delete><Object><Key>{key}</Key>{(version is null ? "" : $"<VersionId>{version}</VersionId>")}</Object></Delete>";
}
