<LWM2M><Object ObjectType="MODefinition">
<Name>Valve</Name><ObjectID>33000</ObjectID><MultipleInstances>Single</MultipleInstances>
<Description1>A valve
with two lines</Description1>
<Resources>
<Item ID="1"><Name>Payload</Name><Operations>R</Operations><Type>Opaque</Type></Item>
<Item ID="2"><Name>Password</Name><Operations>W</Operations><Type>String</Type></Item>
</Resources></Object></LWM2M>
