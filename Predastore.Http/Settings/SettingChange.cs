using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Settings;

/// <summary>A new document of a setting, and the change of the bucket's row that its reader makes of it.</summary>
/// <param name="Document">The body of a PUT, or an imported file.</param>
/// <param name="Level">The feature level in force.</param>
internal sealed record SettingChange(byte[] Document, uint Level)
{
    public UpdateBucket Update { get; } = new();

    /// <summary>True if another store wrote the document.</summary>
    public bool IsImport { get; init; }

    /// <summary>Finds a header of the PUT.</summary>
    public Func<string, string?> Header { get; init; } = _ => null;

    /// <summary>The document, where S3 has an error of its own for an empty one.</summary>
    /// <exception cref="S3Exception">MissingRequestBodyError.</exception>
    public byte[] Body => Document.Length > 0 ? Document : throw new S3Exception(S3Error.MissingRequestBody);
}
