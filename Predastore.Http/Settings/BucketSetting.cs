using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>
/// One row of <see cref="BucketSettings"/>. A setting that is one document of its own is a <see cref="StoredSetting{T}"/>.
/// </summary>
/// <param name="subresource">Its name in the query: <c>cors</c>.</param>
/// <param name="operation">Ends the names of its operations in metrics, logs and the audit: <c>BucketCors</c>.</param>
/// <param name="action">Ends the names of its actions in policies: <c>BucketCORS</c>.</param>
internal class BucketSetting(string subresource, string operation, string action)
{
    public string Subresource => subresource;

    /// <summary>The feature level from which every node heeds it. Below that level nobody can set it.</summary>
    public required uint Feature { get; init; }

    /// <summary>Name of the document in the bucket's row; "" if fields of the row hold the setting.</summary>
    public string Document { get; init; } = "";

    /// <summary>The elements that its XML may have; null if it is not XML.</summary>
    public required XmlShape? Shape { get; init; }

    /// <summary>What GET answers while it is not set; null for an empty document.</summary>
    public S3Error? Missing { get; init; }

    /// <summary>False if S3 has no DELETE for it.</summary>
    public bool CanDelete { get; init; } = true;

    /// <summary>Name of the operation that deletes it.</summary>
    public string DeleteOperation { get; init; } = "Delete" + operation;

    /// <summary>The action that deletes it. Usually whoever may set it may also delete it.</summary>
    public string DeleteAction { get; init; } = "s3:Put" + action;

    /// <summary>Largest body of a PUT; null for the usual limit.</summary>
    public int? BytesMax { get; init; }

    /// <summary>True if a PUT must have a checksum.</summary>
    public bool NeedsDigest { get; init; }

    /// <summary>Status of a PUT that succeeds.</summary>
    public int PutStatus { get; init; } = 200;

    /// <summary>What the client is told if the state of the bucket rules the change out.</summary>
    public string? Conflict { get; init; }

    /// <summary>Its file in MinIO's export of buckets; null if the import does not take it.</summary>
    public string? MinioFile { get; init; }

    /// <summary>Turns the body of a PUT or an imported file into a change of the row. Throws <see cref="S3Exception"/>.</summary>
    public Action<SettingChange>? Change { private get; init; }

    /// <summary>Makes the answer to GET from fields of the row; that is null while it is not set.</summary>
    public Func<BucketRow, Action<S3XmlWriter>?>? Show { private get; init; }

    /// <summary>What DELETE changes besides <see cref="Document"/>.</summary>
    public Action<UpdateBucket>? Clear { get; init; }

    /// <summary>Its place in the table.</summary>
    public int Index { get; set; }

    /// <summary>True if GET answers with the stored bytes.</summary>
    public virtual bool ShowsStoredBytes => Show is null;

    /// <summary>Its routes.</summary>
    public IEnumerable<Route> Routes()
    {
        yield return Of("GET", "Get" + operation, "s3:Get" + action);
        yield return Of("PUT", "Put" + operation, "s3:Put" + action);
        if (CanDelete)
            yield return Of("DELETE", DeleteOperation, DeleteAction);

        Route Of(string method, string name, string right)
            => new(RouteScope.Bucket, method, subresource, S3Operation.BucketSetting) { Name = name, Action = right };
    }

    /// <summary>Throws while a node may be in the cluster that would ignore the setting.</summary>
    /// <param name="level">The feature level in force.</param>
    /// <exception cref="S3Exception">NotImplemented.</exception>
    public void RequireLevel(uint level)
    {
        if (Math.Max(level, FeatureLevels.Min) < Feature)
            throw Upgrading.Refusal($"would ignore ?{subresource}");
    }

    /// <summary>Checks a document, and adds it to the change of the row.</summary>
    /// <exception cref="S3Exception">The document is refused.</exception>
    public virtual void Apply(SettingChange change)
        => (Change ?? throw new InvalidOperationException($"The setting {subresource} has no reader."))(change);

    /// <summary>Adds its removal to a change of the row.</summary>
    public void Remove(UpdateBucket update)
    {
        if (Document.Length > 0)
            update.DeleteDocuments.Add(Document);
        Clear?.Invoke(update);
    }

    /// <summary>Writes the answer to GET; null if it is not set, or if the stored bytes are the answer.</summary>
    public virtual Action<S3XmlWriter>? AnswerOf(BucketRow bucket, BucketRules rules) => Show?.Invoke(bucket);

    /// <summary>What <see cref="BucketRules"/> keeps of it for requests; null for nothing.</summary>
    public virtual object? ValueOf(BucketRow bucket) => null;
}
