using System.Collections.Frozen;
using System.Text;
using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Iam;

/// <summary>The query APIs of IAM and STS, on the port of S3: <c>POST /</c> with a form that names an action.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="dispatcher">Reads the form, and authenticates.</param>
/// <param name="log">Gets the failures.</param>
internal sealed partial class IdentityDoor(Gate gate, CallDispatcher dispatcher, ILogger log)
{
    private const string FormType = "application/x-www-form-urlencoded";

    private static readonly XNamespace Iam = "https://iam.amazonaws.com/doc/2010-05-08/";
    private static readonly XNamespace Sts = "https://sts.amazonaws.com/doc/2011-06-15/";

    private readonly IamApi _api = new(gate);
    private readonly StsActions _sts = new(new WebIdentities(gate.Store, gate.Time, log), new LdapSignIn(gate));

    /// <summary>True for a request that is for this door and no operation of S3.</summary>
    public static bool IsFor(HttpRequest request, RawTarget target, ResourceName name)
        => name.Bucket.Length == 0 && HttpMethods.IsPost(request.Method)
            && (request.ContentType?.StartsWith(FormType, StringComparison.OrdinalIgnoreCase) == true || target.Has("Action"));

    /// <summary>Answers a call.</summary>
    public async Task HandleAsync(HttpContext http, RawTarget target, string id)
    {
        XNamespace ns = Iam;
        try
        {
            await dispatcher.ServeFormAsync(http, Parse);
        }
        catch (Exception error) when (Translate(error) is { } refusal)
        {
            RequestRecord.Of(http)?.Trace?.Denial ??= refusal.Message;
            if (refusal.Status >= StatusCodes.Status500InternalServerError)
                LogFailed(log, id, refusal.Code, error.Message);
            var answer = new XElement("ErrorResponse",
                new XElement("Error", new XElement("Type", refusal.Status < 500 ? "Sender" : "Receiver"), new XElement("Code", refusal.Code), new XElement("Message", refusal.Message)),
                new XElement("RequestId", id));
            await CallBodies.WriteAsync(http, ResponseOf(refusal.Status, answer, ns));
        }

        // Each action asks the policies itself, with the ARN of its resource.
        ApiCall Parse(byte[] body)
        {
            FrozenDictionary<string, string> form = FormOf(target, body);
            string action = form.GetValueOrDefault("Action", "");
            RequestRecord.Of(http)?.Call = AuditedCall.OfIam(action, form);
            bool isSts = StsActions.Names.Contains(action)
                || (form.GetValueOrDefault("Version") == StsActions.Version && !IamActions.All.ContainsKey(action));
            ns = isSts ? Sts : Iam;
            if (isSts && !StsActions.Names.Contains(action))
                throw new IamError("InvalidAction", 400,
                    $"The STS action {action} is not supported. Supported actions: "
                        + $"{string.Join(", ", StsActions.Names.Order())}.");
            return new ApiCall(
                action.StartsWith("List", StringComparison.Ordinal),
                () => StsActions.IsUnsigned(action)
                    ? Task.FromResult(AuthResult.Anonymous)
                    : dispatcher.AuthenticateAsync(http, target, Verify),
                Authorize: _ => { },
                async call => ResponseOf(StatusCodes.Status200OK, await RunAsync(http, call.Key, id, form, isSts), ns));

            AuthResult Verify(AccessKey? stored) => new()
            {
                Mode = AuthMode.Header,
                Key = gate.Authenticator.AuthenticateApi(
                    isSts ? "sts" : "iam", http.Request.Method, target, http.Request.Headers, body, stored),
            };
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Request {Id} to the IAM API failed ({Code}): {Reason}")]
    private static partial void LogFailed(ILogger log, string id, string code, string reason);

    private async Task<XElement> RunAsync(
        HttpContext http, AccessKey? key, string id, FrozenDictionary<string, string> form, bool isSts)
    {
        string action = form.GetValueOrDefault("Action", "");
        IamCaller caller = CallerOf(http, key, id);
        object?[] content = isSts
            ? await _sts.RunAsync(_api, caller, action, form, http.RequestAborted)
            : await _api.RunAsync(caller, action, form, http.RequestAborted);

        // The logs name the person who has signed in, however the login name was spelled.
        if (action == LdapSignIn.Action && content is [XElement issued])
        {
            RequestRecord.Of(http)?.Caller = await gate.Identities.FindCallerAsync(
                issued.Element("AccessKeyId")?.Value, issued.Element("SessionToken")?.Value, http.RequestAborted);
        }

        var answer = new XElement(action + "Response");

        // Programs look for the result of an action by its name, where the API has one.
        if (content.Length > 0 || action == "UpdateRole")
            answer.Add(new XElement(action + "Result", content));
        answer.Add(new XElement("ResponseMetadata", new XElement("RequestId", id)));
        return answer;
    }

    private static FrozenDictionary<string, string> FormOf(RawTarget target, byte[] body)
    {
        var form = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (QueryParameter parameter in target.Parameters)
            form[parameter.Name] = parameter.Value;
        using var reader = new FormReader(Encoding.UTF8.GetString(body))
        {
            ValueCountLimit = 4096, KeyLengthLimit = 1024, ValueLengthLimit = CallBodies.BytesMax,
        };
        try
        {
            foreach ((string name, Microsoft.Extensions.Primitives.StringValues value) in reader.ReadForm())
                form[name] = value.ToString();
        }
        catch (InvalidDataException error)
        {
            throw IamError.Invalid(error.Message);
        }

        return form.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>What a caller is told of a failure; null for a bug.</summary>
    public static IamError? Translate(Exception error) => error switch
    {
        IamError refusal => refusal,
        S3Exception { Error.Code: "InvalidAccessKeyId" } => new IamError("InvalidClientTokenId", 403, "The security token included in the request is invalid."),
        S3Exception { Error.Code: "AccessDenied" } known => new IamError("MissingAuthenticationToken", 403, known.Error.Message),
        S3Exception { Error.Code: "AuthorizationHeaderMalformed" } known => new IamError("IncompleteSignature", 400, known.Error.Message),
        S3Exception known => new IamError(known.Error.Code, known.Error.Status, known.Error.Message),

        // The SDKs repeat a call after 500 to 504, and a second CreateAccessKey would leave a key that nobody has seen.
        StoreException { Failure: StoreFailure.Unknown } store
            => new IamError("OutcomeUnknown", 409, $"{store.Message} Check whether the change was made before you repeat it."),
        StoreException store => new IamError("ServiceUnavailable", 503, $"The cluster is unavailable: {store.Message}"),
        _ => null,
    };

    private static ApiResponse ResponseOf(int status, XElement answer, XNamespace ns)
    {
        foreach (XElement element in answer.DescendantsAndSelf())
            element.Name = ns + element.Name.LocalName;
        foreach (XText part in answer.DescendantNodes().OfType<XText>())
            part.Value = IamText.ForXml(part.Value);
        using var text = new MemoryStream();
        using (XmlWriter writer = XmlWriter.Create(
            text, new XmlWriterSettings { OmitXmlDeclaration = true, Encoding = new UTF8Encoding(false) }))
            answer.Save(writer);
        return new ApiResponse(status, text.ToArray(), "text/xml");
    }

    private IamCaller CallerOf(HttpContext http, AccessKey? key, string id)
    {
        PolicyPrincipal principal = key?.Principal ?? PolicyPrincipal.Anonymous;
        var facts = new CallFacts(http, gate);
        string name = key is { Session.Administers: true } ? principal.Title : principal.Arn;
        return new IamCaller(principal, principal.Account, name, GeneralFacts.AddressOf(http) ?? "", id, facts)
        {
            Key = key,
            ManagesAdministrators = AdminRights.Allows(key, AdminRoutes.ManageAdministrators, facts),
        };
    }
}
