using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>A request was not admitted, because its namespace has too many requests of its class waiting.</summary>
internal sealed class ThrottledException(string ns, AdmissionClass admissionClass) : Exception(
    $"{(ns.Length > 0 ? $"Namespace '{ns}'" : "This caller")} has too many '"
    + $"{AdmissionController.GetName(admissionClass)}' requests waiting. Retry later, or send fewer at a time.");
