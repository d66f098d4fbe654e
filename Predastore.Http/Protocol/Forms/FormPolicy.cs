using System.Buffers;
using System.Text.Json;

namespace Predastore.Http.Protocol.Forms;

/// <summary>The policy of a form: it says until when the form is valid, and which fields and sizes it allows.</summary>
internal sealed class FormPolicy
{
    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, MaxDepth = 8 };

    // These fields prove the policy or the file.
    private static readonly string[] NeedNone = [FormFields.Policy, "AWSAccessKeyId", "signature", "x-amz-signature"];
    private static readonly string[] NeedNonePrefixes = ["x-ignore-", ChecksumNames.HeaderPrefix];

    private readonly long _expiresMs;
    private readonly IReadOnlyList<FormCondition> _conditions;

    private FormPolicy(long expiresMs, IReadOnlyList<FormCondition> conditions) => (_expiresMs, _conditions) = (expiresMs, conditions);

    /// <summary>Least bytes of the file.</summary>
    public long BytesMin => _conditions.Where(condition => condition.IsRange).Max(condition => condition.Bounds?.Min) ?? 0;

    /// <summary>Most bytes of the file.</summary>
    public long BytesMax => _conditions.Where(condition => condition.IsRange).Min(condition => condition.Bounds?.Max) ?? long.MaxValue;

    /// <summary>Reads a policy.</summary>
    /// <param name="text">Its JSON in base64, as the form has it.</param>
    /// <exception cref="S3Exception">InvalidPolicyDocument.</exception>
    public static FormPolicy Parse(string text)
    {
        byte[] json = new byte[text.Length];
        if (!Convert.TryFromBase64String(text, json, out int length))
            throw Invalid("it is not valid base64");
        try
        {
            using var document = JsonDocument.Parse(ToJson(json.AsSpan(0, length)), Lenient);
            return Read(document.RootElement);
        }
        catch (JsonException error)
        {
            throw Invalid($"it is not valid JSON (line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1})");
        }
        catch (InvalidOperationException)
        {
            // The reader says this of a text with half a surrogate pair.
            throw Invalid("a string in it is not valid Unicode");
        }
    }

    /// <summary>Denies a form that the policy does not allow. It cannot check the size of the file, which has not been read yet.</summary>
    /// <param name="fields">All fields, with the bucket that is written to.</param>
    /// <param name="nowMs">The time, in Unix milliseconds.</param>
    /// <exception cref="S3Exception">AccessDenied.</exception>
    public void Require(FormFields fields, long nowMs)
    {
        if (nowMs >= _expiresMs)
            throw Denied("Policy expired.");
        if (_conditions.FirstOrDefault(condition => !condition.Holds(fields)) is { } failed)
            throw Denied($"Policy Condition failed: {failed}");
        string[] extra = [.. fields.Names.Where(NeedsCondition).Except(_conditions.Select(condition => condition.FieldName).OfType<string>(), StringComparer.OrdinalIgnoreCase)];
        if (extra.Length > 0)
            throw Denied($"Extra input fields: {string.Join(", ", extra)}");
    }

    // A policy may have two escapes that JSON has not: \$ and \v.
    private static ReadOnlyMemory<byte> ToJson(ReadOnlySpan<byte> policy)
    {
        var json = new ArrayBufferWriter<byte>();
        while (policy.IndexOf((byte)'\\') is >= 0 and int at && at + 1 < policy.Length)
        {
            json.Write(policy[..at]);
            json.Write(policy[at + 1] switch { (byte)'$' => "$"u8, (byte)'v' => "\\u000b"u8, _ => policy.Slice(at, 2) });
            policy = policy[(at + 2)..];
        }

        json.Write(policy);
        return json.WrittenMemory;
    }

    private static bool NeedsCondition(string field)
        => !NeedNone.Contains(field, StringComparer.OrdinalIgnoreCase)
            && !NeedNonePrefixes.Any(prefix => field.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private static FormPolicy Read(JsonElement root)
    {
        if (root.ValueKind != JsonValueKind.Object)
            throw Invalid("it is not a JSON object");
        if (!root.TryGetProperty("expiration", out JsonElement expiration) || expiration.ValueKind != JsonValueKind.String)
            throw Invalid("it has no 'expiration'");
        if (expiration.GetString() is not { } time || !time.EndsWith('Z') || !HttpDate.TryParseIso(time, out long expiresMs))
            throw Invalid("its 'expiration' is not of the form 2030-01-31T12:00:00Z");
        if (!root.TryGetProperty("conditions", out JsonElement conditions) || conditions.ValueKind != JsonValueKind.Array)
            throw Invalid("it has no list 'conditions'");
        return new FormPolicy(expiresMs, [.. conditions.EnumerateArray().Select(ReadCondition)]);
    }

    private static FormCondition ReadCondition(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Object)
        {
            return element.EnumerateObject().ToArray() is [{ Value.ValueKind: JsonValueKind.String } only]
                ? FormCondition.Of(only.Name, only.Value.GetString()!)
                : throw Invalid($"the condition {element.GetRawText()} must have exactly one property, "
                    + "and a string as its value");
        }

        if (element.ValueKind != JsonValueKind.Array || element.GetArrayLength() != 3)
            throw Invalid($"the condition {element.GetRawText()} is neither an object nor a list of three");
        var condition = new FormCondition(TextOf(element[0]), TextOf(element[1]), TextOf(element[2]));
        return condition.IsRange && condition.Bounds is { } bounds && (bounds.Min < 0 || bounds.Max < bounds.Min)
            ? throw Invalid($"the sizes of {condition} are not two numbers of bytes, the smaller one first")
            : condition;
    }

    // Sizes may be numbers or texts.
    private static string TextOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => element.GetString()!,
        JsonValueKind.Number => element.GetRawText(),
        _ => throw Invalid($"{element.GetRawText()} is neither a string nor a number"),
    };

    private static S3Exception Invalid(string why) => S3Error.InvalidPolicyDocument.Because($"Invalid Policy: {why}.");

    private static S3Exception Denied(string why) => S3Error.AccessDenied.Because($"Invalid according to Policy: {why}");
}
