namespace Predastore.Http.Settings;

/// <summary>Names of targets, and the ARNs by which buckets call them.</summary>
internal static class TargetNames
{
    public const int CharsMax = 64;
    public const string MinioPrefix = "arn:minio:";

    public static bool IsValid(string? name) => name is { Length: > 0 and <= CharsMax } && name.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_');

    public static string Arn(string region, string name) => $"arn:aws:sqs:{region}::{name}";

    /// <summary>The target that an ARN names; null if it has another form. Region and account do not matter, so settings of other stores carry over.</summary>
    public static string? OfArn(string arn)
    {
        string? target = arn.Split(':', 8) switch
        {
            ["arn", "minio", "sqs", _, var name, _] => name,
            ["arn", _, "sqs" or "sns", _, _, var name] => name,
            ["arn", _, "lambda", _, _, "function", var name] => name,
            _ => null,
        };
        return IsValid(target) ? target : null;
    }
}
