using System.Reflection;
using System.Xml.Linq;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Members;

/// <summary>
/// Each member of S3's model for each operation that the door carries out: what a request asks for is done, refused or known to be ignored, and
/// what an answer can say is there. A member that nobody has thought of fails here.
/// </summary>
public sealed class MemberSpecs(MemberCalls calls) : IClassFixture<MemberCalls>
{
    // Preflight requests, forms and S3 Control are none of S3's model, and two operations have older sisters with their routes.
    private static readonly Dictionary<string, string?> Renamed = new()
    {
        ["Preflight"] = null,
        ["PostObject"] = null,
        ["ListenBucketNotification"] = null,
        ["ListTagsForResource"] = null,
        ["TagResource"] = null,
        ["UntagResource"] = null,
        ["GetBucketNotification"] = "GetBucketNotificationConfiguration",
        ["PutBucketNotification"] = "PutBucketNotificationConfiguration",
    };

    private static readonly Dictionary<string, int> Statuses = typeof(S3Error).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(field => field.GetValue(null)).OfType<S3Error>().DistinctBy(error => error.Code).ToDictionary(error => error.Code, error => error.Status);

    private static readonly HashSet<string> OfEveryAnswer = new(StringComparer.OrdinalIgnoreCase)
    { "x-amz-request-id", "x-amz-id-2", "x-amz-bucket-region", "x-amz-version-id" };

    public static IEnumerable<object[]> Operations => MemberTable.Operations.Select(operation => new object[] { operation.Name });

    [Fact]
    public void Every_operation_that_is_carried_out_should_be_in_the_model()
        => Assert.Equal(
            Routes.All.Where(route => OperationTable.Served.Contains(route.Operation)).Select(route => route.Name).Distinct()
                .Select(served => Renamed.TryGetValue(served, out string? name) ? name : served).OfType<string>().Order(),
            MemberTable.Operations.Select(operation => operation.Name).Order());

    [Fact]
    public void Every_member_should_have_a_fate_and_every_fate_a_member()
    {
        Assert.Empty(MemberTable.Operations.SelectMany(operation => operation.Asks
            .Where(member => MemberTable.OfRequest(operation, member) is null).Select(member => $"{operation.Name} {member}")));
        Assert.Empty(MemberTable.Idle);
    }

    [Theory]
    [MemberData(nameof(Operations))]
    public async Task Members_of_a_request_should_do_what_the_table_says(string name)
    {
        ModelOperation operation = Find(name);
        RawAnswer plain = await (await calls.MakeAsync(name)).SendAsync();
        Assert.True(plain.Status is 200 or 204, $"{plain.Status} {plain.Body}");
        var wrong = new List<string>();
        foreach (string member in operation.Asks)
        {
            Fate fate = MemberTable.OfRequest(operation, member)!;
            if (fate.Value.Length == 0)
                continue;
            string value = fate.Value.Replace("{now}", HttpDate.Format(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()), StringComparison.Ordinal);
            MemberCall call = (await calls.MakeAsync(name)).With(member, value);
            RawAnswer answer = await call.SendAsync();
            if (!await HoldsAsync(fate, member, value, call.Call.Method, plain, answer))
                wrong.Add($"{member} {value}: {answer.Status} {answer.Code}, not {fate.Kind} {fate.Outcome}");
        }

        Assert.Empty(wrong);
    }

    [Theory]
    [MemberData(nameof(Operations))]
    public async Task Answer_should_say_all_that_the_table_says_and_nothing_else(string name)
    {
        ModelOperation operation = Find(name);
        RawAnswer answer = await (await calls.MakeFullAsync(name)).SendAsync();
        Assert.True(answer.Status is 200 or 204 or 206, $"{answer.Status} {answer.Body}");
        var said = new HashSet<string>(answer.Headers.Keys.Select(header => header + ":"), StringComparer.OrdinalIgnoreCase);
        if (answer.Headers.GetValueOrDefault("Content-Type") == "application/xml")
            said.UnionWith(Leaves(XDocument.Parse(answer.Body).Root!, ""));
        Assert.Empty(operation.Says.Where(member => MemberTable.OfAnswer(operation, member) is null && !IsSaid(member)).Select(member => $"{member} is missing"));
        Assert.Empty(operation.Says.Where(member => MemberTable.OfAnswer(operation, member) is { Kind: "never" } && IsSaid(member)).Select(member => $"{member} is there"));
        Assert.Empty(said.Where(member => (!member.EndsWith(':') || member.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase))
            && !OfEveryAnswer.Contains(member.TrimEnd(':')) && !operation.Says.Any(known => IsSame(known, member))).Select(member => $"{member} is not S3's"));

        bool IsSaid(string member) => said.Any(one => IsSame(member, one));
    }

    private static ModelOperation Find(string name) => MemberTable.Operations.Single(operation => operation.Name == name);

    private async Task<bool> HoldsAsync(Fate fate, string member, string value, string method, RawAnswer plain, RawAnswer answer)
    {
        if (fate.Kind == "ignored")
            return answer.Status == plain.Status;
        if (fate.Outcome == "kept")
            return (await calls.ReadAsync(answer)).Headers.GetValueOrDefault(MemberCall.HeaderName(member)) == value;
        if (fate.Outcome.EndsWith(':'))
            return answer.Headers.GetValueOrDefault(fate.Outcome[..^1]) == value;
        if (fate.Outcome.StartsWith('<'))
            return answer.Element(fate.Outcome.Trim('<', '>')) == value;
        return int.TryParse(fate.Outcome, out int status) ? answer.Status == status
            : method == "HEAD" ? answer.Status == Statuses[fate.Outcome]
            : answer.Code == fate.Outcome;
    }

    // Roots of answers are in the model only where a member is the whole document.
    private static bool IsSame(string known, string said)
        => known.Equals(said, StringComparison.OrdinalIgnoreCase)
            || (known == "x-amz-meta-:" && said.StartsWith("x-amz-meta-", StringComparison.OrdinalIgnoreCase))
            || (!said.EndsWith(':') && said[(said.IndexOf('/') + 1)..] == known);

    private static IEnumerable<string> Leaves(XElement element, string path)
    {
        string own = path + element.Name.LocalName;
        return element.HasElements ? element.Elements().SelectMany(child => Leaves(child, own + "/"))
            : path.Length == 0 && element.Value.Length == 0 ? [] : [own];
    }
}
