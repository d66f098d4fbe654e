using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>
/// A setting that is one document in the bucket's row, named like its sub-resource. Requests get its value from
/// <see cref="BucketRules.Of{T}"/>.
/// </summary>
/// <typeparam name="T">What the document says.</typeparam>
internal sealed class StoredSetting<T> : BucketSetting
{
    /// <inheritdoc cref="BucketSetting"/>
    public StoredSetting(string subresource, string operation, string action)
        : base(subresource, operation, action) => Document = subresource;

    /// <summary>Reads the document. Throws <see cref="S3Exception"/>.</summary>
    public required Func<byte[], T?> Read { get; init; }

    /// <summary>What holds if <see cref="Read"/> refuses the stored document. Choose the value that allows least.</summary>
    public required T? Unreadable { get; init; }

    /// <summary>Checks a new document, if it must meet more than a stored one. It also gets the feature level in force.</summary>
    public Action<byte[], uint>? Check { get; init; }

    /// <summary>Writes the document anew, to store and to show it; null to keep the bytes that the client sent.</summary>
    public Action<S3XmlWriter, T>? Write { get; init; }

    public override bool ShowsStoredBytes => Write is null;

    public override void Apply(SettingChange change)
    {
        Check?.Invoke(change.Document, change.Level);
        T? value = Read(change.Document);
        byte[] stored = Write is null ? change.Document : S3XmlWriter.BytesOf(xml => Write(xml, value!));
        if (stored.Length > CommandSize.DocumentBytesMax)
        {
            throw S3Error.EntityTooLarge.Because(
                $"A bucket setting may take {CommandSize.DocumentBytesMax} bytes, and this one takes {stored.Length}. "
                + "Use fewer rules, or less whitespace.");
        }

        change.Update.PutDocuments[Document] = ByteString.CopyFrom(stored);
    }

    public override Action<S3XmlWriter>? AnswerOf(BucketRow bucket, BucketRules rules)
        => Write is not null && bucket.Documents.ContainsKey(Document) && rules.Of(this) is { } value
            ? xml => Write(xml, value)
            : null;

    public override object? ValueOf(BucketRow bucket)
    {
        try
        {
            return bucket.Documents.TryGetValue(Document, out ByteString? stored) ? Read(stored.ToByteArray()) : (object?)null;
        }
        catch (S3Exception)
        {
            return Unreadable;
        }
    }
}
