using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Terraform, Crossplane and Ansible compare what they read with what they wrote, but the store enforces a translation. So a row
/// keeps the original too. That of a policy is bound to the hash of its translation: whatever else changes the text in force
/// thereby hides the original, and the tools see the drift.
/// </summary>
internal static class MinioOriginals
{
    /// <summary>Separates MinIO's name and description in the one description of a key.</summary>
    public const string AfterName = ": ";

    // With all versions of its policy, an original must fit into one entry of the log.
    private const int PolicyBytesMax = 56 << 10;
    private const int SettingsCharsMax = 8 << 10;

    public static bool Fits(string policy) => Encoding.UTF8.GetByteCount(policy) <= PolicyBytesMax;

    /// <summary>Records the original of the text that is now in force for a policy or key; null for none.</summary>
    /// <exception cref="IamError">It is too large, or not a JSON object.</exception>
    public static void KeepPolicy(IdentityRow row, string? original)
    {
        if (original is null && row.Minio is null)
            return;
        if (original is not null && !(Fits(original) && IsJsonObject(original)))
            throw IamError.Invalid($"A policy must be a JSON object of at most {PolicyBytesMax} bytes, including white space.");
        row.Minio ??= new MinioOriginal();
        (row.Minio.Policy, row.Minio.TranslationSha256) = original is null ? ("", ByteString.Empty) : (original, HashOf(row));
    }

    /// <summary>The original of a policy or of a key's policy while it is valid, and otherwise the text in force.</summary>
    public static string PolicyOf(IdentityRow row)
        => row.Minio is { } original && original.TranslationSha256 == HashOf(row) ? original.Policy : InForce(row).ToStringUtf8();

    /// <summary>Records which start of a key's description is its name.</summary>
    public static void KeepName(IdentityRow key, string? name)
    {
        if (name is not null && name != TextsOf(key).Name)
            (key.Minio ??= new MinioOriginal()).KeyName = name;
    }

    public static (string Name, string Description) TextsOf(IdentityRow key)
    {
        string name = key.Minio is { HasKeyName: true, KeyName: var kept }
            && key.Description.StartsWith(kept, StringComparison.Ordinal) ? kept : key.Description.Split(AfterName)[0];
        string rest = key.Description[name.Length..];
        return (name, rest.StartsWith(AfterName, StringComparison.Ordinal) ? rest[AfterName.Length..] : rest);
    }

    /// <summary>The settings to keep in the row of an event target or a remote.</summary>
    /// <exception cref="IamError">They are too large, or the cluster cannot store them yet.</exception>
    public static Dictionary<string, string> Checked(Gate gate, IReadOnlyDictionary<string, string>? settings)
    {
        if (settings is not { Count: > 0 })
            return [];
        if (gate.Store.FeatureLevel < Feature.MinioOriginals)
            throw IamError.Invalid("Targets in MinIO's form need a finished upgrade. Run 's3d admin upgrade finish'.");
        return settings.Values.All(value => value is not null)
            && settings.Sum(one => one.Key.Length + one.Value.Length) <= SettingsCharsMax
            ? settings.ToDictionary()
            : throw IamError.Invalid($"The settings must be strings of at most {SettingsCharsMax} characters in total.");
    }

    private static ByteString InForce(IdentityRow row)
        => row.Kind == IdentityType.IdentityKey ? row.Document : PolicyTexts.Default(row).Text;

    private static ByteString HashOf(IdentityRow row) => ByteString.CopyFrom(SHA256.HashData(InForce(row).Span));

    private static bool IsJsonObject(string text)
    {
        try
        {
            return JsonElement.Parse(text).ValueKind == JsonValueKind.Object;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
