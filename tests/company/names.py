"""Names, titles and departments for the sample company. All are fictional."""

from typing import NamedTuple


class Office(NamedTuple):
    people: int
    time_zone: str
    locale: str
    given: str
    family: str


OFFICES = {
    "Boston": Office(
        118, "America/New_York", "en-US",
        "Abigail Adrian Amelia Andre Beatrice Benjamin Brendan Caleb Camille Cecilia Connor Daphne Declan Desmond "
        "Eleanor Elias Esther Felix Fiona Gabriel Genevieve Harold Helen Imani Isaac Jasmine Joel Josephine "
        "Keisha Kevin Lillian Lucas Mabel Malcolm Marcus Miriam Naomi Nathan Odette Patrick Priscilla Quentin "
        "Rebecca Rosalind Samuel Simone Theodore Una Vincent Wendell",
        "Abernathy Ashcombe Barrowman Bellweather Brannigan Calloway Carrington Copperfield Delacroix Doyle "
        "Driscoll Eastlake Fairbanks Fennimore Gallagher Garrison Greenhalgh Hargrove Hollister Ingersoll Jessup "
        "Kensington Kilbride Langley Lockhart MacTavish Merriweather Mulcahy Northcott Okonkwo Oyelaran Pemberton "
        "Pettigrew Quigley Rasmussen Ravenscroft Sanderson Silveira Thackeray Thornbury Underhill Vandermeer "
        "Wainwright Whitlock Winterbourne Yardley Zabriskie",
    ),
    "Denver": Office(
        78, "America/Denver", "en-US",
        "Aaron Alejandra Autumn Blake Brooke Carmen Casey Cody Dakota Diego Elena Emilio Esteban Forrest Gloria "
        "Graham Hazel Hunter Ignacio Iris Jesse Joaquin June Kendra Kyle Laurel Levi Lupe Mariana Mateo Nina Noah "
        "Octavia Owen Paloma Phoebe Rafael Ramona River Rosa Savannah Sierra Tomas Travis Valentina Wade Willa "
        "Xavier Yolanda Zane",
        "Aguilar Archuleta Ballantine Bisbee Cardenas Castellanos Chavarria Clearwater Colbert Dominguez Eagleton "
        "Escobedo Fairweather Figueroa Goldsmith Granger Hathaway Hendricks Ibarra Jaramillo Kirkwood Larkspur "
        "Lonetree Madrigal McAllister Montoya Nighthorse Ortega Pacheco Quintana Redfern Ridgeway Salazar "
        "Sandoval Stonebridge Tafoya Trujillo Valdez Westbrook Yellowtail Zamora",
    ),
    "Bangalore": Office(
        92, "Asia/Kolkata", "en-IN",
        "Aarav Aditi Ajay Akshata Amrita Anand Ananya Arjun Bhavana Chaitra Deepak Deepika Divya Ganesh Gauri "
        "Girish Harini Harish Ishaan Jyothi Karthik Kavya Keerthi Lakshmi Lavanya Madhav Manjunath Meera Mohan "
        "Nandini Naveen Nikhil Pallavi Pooja Pranav Priya Raghav Rajesh Ramya Rohan Sandhya Sanjay Shreya "
        "Siddharth Sneha Suresh Swathi Tanvi Usha Varun Vidya Vikram Vinay Yashodha",
        "Acharya Annapurna Bhandarkar Bhat Chandrashekar Deshpande Gopalakrishnan Gowda Hebbar Hegde Iyengar Iyer "
        "Jayaram Joshi Kamath Karanth Kulkarni Krishnamurthy Mahadevan Menon Murthy Nadkarni Nagaraj Nambiar "
        "Narasimhan Padmanabhan Pai Patil Prabhu Raghunathan Ramachandran Rao Reddy Sampath Seshadri Shenoy "
        "Shetty Srinivasan Subramaniam Sundaram Upadhyaya Varadarajan Venkatesh Vishwanath",
    ),
}  # fmt: skip

# Each department's share of the staff in per cent, and its job titles.
DEPARTMENTS: dict[str, tuple[int, str]] = {
    "Engineering": (
        31,
        "Firmware engineer|Software engineer|Test engineer|Electronics engineer|Staff engineer|Intern",
    ),
    "Support": (12, "Support engineer|Customer advisor|Field technician|Head of shift"),
    "Sales": (10, "Account manager|Sales engineer|Regional manager|Bid manager"),
    "Certification": (6, "Laboratory engineer|Calibration technician|Certification lead"),
    "Product": (6, "Product manager|Technical writer|Product analyst"),
    "Design": (4, "Product designer|Industrial designer|Researcher"),
    "Marketing": (5, "Campaign manager|Editor|Events coordinator"),
    "Finance": (6, "Accountant|Controller|Purchasing clerk|Payroll specialist"),
    "People": (4, "Recruiter|Learning coordinator|People partner"),
    "Legal": (3, "Counsel|Contracts manager"),
    "IT": (4, "Systems administrator|Network engineer|Service desk analyst"),
    "Operations": (9, "Production planner|Warehouse lead|Quality inspector|Logistics coordinator|Assembly technician"),
}

# Partner and customer companies, each with its external users.
OUTSIDE = {
    "Lumenfjord Pumps": ["Sigrid Halvorsdatter", "Torvald Ekelund", "Astrid Nymoen"],
    "Okafor & Vale Harbours": ["Chidi Umeh", "Rosamund Vale", "Ngozi Okafor"],
    "Brightmere Waterworks": ["Percival Strang", "Dilys Prothero", "Emrys Cadwallader"],
    "Sankt Alban Stadtwerke": ["Jörg Hinterhuber", "Käthe Obermoser", "Ulrike Wäschle"],
}
