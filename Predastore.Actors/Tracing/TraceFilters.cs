namespace Predastore.Actors.Tracing;

/// <summary>Applies the filters of <c>s3d admin trace</c>. A request must pass all filters that are set.</summary>
internal static class TraceFilters
{
    public static bool Matches(this RequestFilter filter, TracedRequest request)
        => (!filter.Denied || request.Denial.Length > 0)
        && (filter.Bucket.Length == 0 || filter.Bucket == request.Bucket)
        && request.Key.StartsWith(filter.Prefix, StringComparison.Ordinal)
        && (filter.Operation.Length == 0 || filter.Operation.Equals(request.Operation, StringComparison.OrdinalIgnoreCase))
        && (filter.AccessKey.Length == 0 || filter.AccessKey == request.AccessKey)
        && (filter.User.Length == 0 || IsUser(filter.User, request.Principal));

    // An ARN ends with the name of the user or session, or with "root". IAM names ignore case.
    private static bool IsUser(string user, string arn)
        => user == arn || arn.AsSpan(arn.AsSpan().LastIndexOfAny('/', ':') + 1).Equals(user, StringComparison.OrdinalIgnoreCase);
}
