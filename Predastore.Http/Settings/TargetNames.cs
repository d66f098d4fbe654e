using Predastore.Actors.Metadata;

namespace Predastore.Http.Settings;

/// <summary>Names of targets, and the ARNs by which buckets call them.</summary>
internal static class TargetNames
{
    public const int CharsMax = 64;
    public const string MinioPrefix = "arn:minio:";

    public static bool IsValid(string? name) => name is { Length: > 0 and <= CharsMax } && name.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_');

    /// <summary>True for NAME, and for NAME.KIND, which a target of MinIO's tools gets if another kind has its name.</summary>
    public static bool IsValid(string? name, TargetKind kind) => IsValid(name is null ? null : WithoutKind(name, kind));

    public static string Of(TargetKind kind) => kind.ToString().ToLowerInvariant();

    public static TargetKind? KindOf(string? text)
        => Enum.GetValues<TargetKind>().Cast<TargetKind?>().FirstOrDefault(kind => Of(kind!.Value) == text);

    /// <summary>The name of the target that MinIO calls NAME:KIND, whether or not it exists.</summary>
    public static string OfMinio(string name, TargetKind kind, IEnumerable<TargetRow> targets)
    {
        string longName = $"{name}.{Of(kind)}";
        return targets.Any(row => row.Name == longName || (row.Name == name && row.Kind != kind)) ? longName : name;
    }

    /// <summary>What MinIO's tools call a target.</summary>
    public static string WithoutKind(string name, TargetKind kind)
        => name.EndsWith($".{Of(kind)}", StringComparison.Ordinal) ? name[..name.LastIndexOf('.')] : name;

    public static string MinioArn(string region, TargetRow target)
        => $"{MinioPrefix}sqs:{region}:{WithoutKind(target.Name, target.Kind)}:{Of(target.Kind)}";

    public static string Arn(string region, string name) => $"arn:aws:sqs:{region}::{name}";

    /// <summary>The target that an ARN names; null if it has another form. Region and account do not matter, so settings of other stores carry over.</summary>
    /// <param name="arn">As a client wrote it.</param>
    /// <param name="targets">The targets that exist.</param>
    public static string? OfArn(string arn, IReadOnlyCollection<TargetRow> targets)
    {
        string? target = arn.Split(':', 8) switch
        {
            ["arn", "minio", "sqs", _, var name, var kind]
                => targets.FirstOrDefault(row => row.Name == $"{name}.{kind}")?.Name ?? name,
            ["arn", _, "sqs" or "sns", _, _, var name] => name,
            ["arn", _, "lambda", _, _, "function", var name] => name,
            _ => null,
        };
        return IsValid(target) || targets.Any(row => row.Name == target) ? target : null;
    }
}
